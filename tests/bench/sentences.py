# SPDX-License-Identifier: Apache-2.0
"""Chat text for the generator: two thirds English, one third Korean, 60 bytes on average.

The words are those of Debian's spelling dictionaries, drawn by Zipf's law with short words
first. Without grammar, the text compresses worse than real text.
"""
import itertools
import random
import unicodedata
from pathlib import Path

COUNT = 200_000
VOCABULARY = 30_000


def vocabulary(words, chance):
    chosen = chance.sample(sorted(set(words)), VOCABULARY)
    return sorted(chosen, key=lambda word: len(word) * chance.uniform(1, 3))


def write(path):
    chance = random.Random(1)
    english = (w for w in Path("/usr/share/dict/american-english").read_text().split()
               if w.isascii() and w.isalpha() and w.islower())
    korean = (unicodedata.normalize("NFC", line.partition("/")[0])
              for line in Path("/usr/share/hunspell/ko.dic").read_text().splitlines())
    languages = [vocabulary(english, chance),
                 vocabulary((w for w in korean if w.isalpha() and not w.isascii()), chance)]
    weights = list(itertools.accumulate(1 / rank for rank in range(1, VOCABULARY + 1)))
    with open(path, "w", encoding="utf-8") as out:
        for number in range(COUNT):
            words = chance.choices(languages[number % 3 == 0], cum_weights=weights,
                                   k=1 + int(chance.expovariate(1 / 10)) % 200)
            out.write(" ".join(words).capitalize() + chance.choice(("", "", ".", "?", "!")) + "\n")
