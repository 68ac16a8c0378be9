// SPDX-License-Identifier: Apache-2.0
// Mentions (XEP-0372), keywords, and matching names as the user types.
import { escapePattern } from "./styling";

export interface Named {
  jid: string;
  name: string;
}

export interface Reference {
  jid: string;
  /** In code points (XEP-0426). */
  begin: number;
  end: number;
}

/** A Latin word ends before another letter. Korean attaches particles to a word, so those do not count. */
const WORD_END = String.raw`(?![\p{Script=Latin}\p{N}])`;
const WORD_START = String.raw`(?<![\p{Script=Latin}\p{N}])`;

export function codePoints(text: string): number {
  return [...text].length;
}

/** Finds "@Name" for each of these people. The longest name wins. */
export function findMentions(body: string, people: Named[]): Reference[] {
  const present = people
    .filter(({ name }) => name && body.includes(`@${name}`))
    .sort((a, b) => b.name.length - a.name.length);
  if (present.length === 0) return [];
  const pattern = new RegExp(
    `${WORD_START}@(${present.map(({ name }) => escapePattern(name)).join("|")})${WORD_END}`,
    "gu",
  );
  return [...body.matchAll(pattern)].map((match) => {
    const begin = codePoints(body.slice(0, match.index));
    return {
      jid: present.find(({ name }) => name === match[1])!.jid,
      begin,
      end: begin + codePoints(match[0]),
    };
  });
}

/** The keywords that occur in the body, as they are written there. */
export function findKeywords(body: string, keywords: string[]): string[] {
  const words = keywords.filter(Boolean).map(escapePattern);
  return words.length > 0
    ? [
        ...new Set(
          body.match(new RegExp(`${WORD_START}(?:${words.join("|")})${WORD_END}`, "giu")),
        ),
      ]
    : [];
}

/** What has been typed after an "@" before the caret. */
export function typedMention(text: string, caret: number): string | undefined {
  return /(?:^|\s)@((?:[^\s@]{1,40}(?: [^\s@]{1,40})?)?)$/u.exec(text.slice(0, caret))?.[1];
}

function normalize(text: string): string {
  return text.normalize("NFKD").replace(/\p{M}/gu, "").toLowerCase();
}

/** Each typed word begins a word of the name, ignoring case and accents. Korean matches from any syllable on. */
export function matches(name: string, typed: string): boolean {
  const text = normalize(name);
  const words = text.split(/[\s\p{P}]+/u);
  return normalize(typed)
    .split(/[\s\p{P}]+/u)
    .every((word) =>
      /\p{Script=Hangul}/u.test(word)
        ? text.includes(word)
        : words.some((one) => one.startsWith(word)),
    );
}
