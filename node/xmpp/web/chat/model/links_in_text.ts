// SPDX-License-Identifier: Apache-2.0
// Finds the links in a text. Korean, Japanese and Chinese put no space after a link, so the library gets a
// copy of the text with a space wherever such a sentence goes on.
import { LinkifyIt } from "linkify-it";

export interface FoundLink {
  index: number;
  text: string;
  url: string;
}

const CJK = String.raw`[\p{sc=Hangul}\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}ー]`;
/** The unit of a number in a date, as in "/wiki/2024년" and "/wiki/3月1日". */
const DATE_UNIT = String.raw`(?<=\d{4})[년年]|(?<=\D\d\d?)[월月]|(?<=[월月]_?\d\d?)[일日]`;
const SENTENCE = new RegExp(
  [
    String.raw`[\u3001\u3002\u3008-\u301f\uff01-\uff0f\uff1a-\uff20\uff5b-\uff65…“”‘’]`,
    // The script changes, unless the address goes on, as in "/Q4예산.pdf".
    String.raw`(?<=[a-zA-Z0-9)])(?!${DATE_UNIT})${CJK}(?!${CJK}{0,100}[./_&=#-][a-zA-Z0-9])`,
    String.raw`(?<=://[a-zA-Z0-9.-]{0,252}[a-zA-Z0-9])${CJK}(?=${CJK}{0,100}/)`,
    String.raw`(?<=/|\d[년월일年月日])(?:を|です|입니다|(?:[을를은는이가]|(?:에서?|으?로)[는도]?)(?!${CJK}))`,
    String.raw`${CJK}(?=https?://|www\.|[\w.+-]{1,64}@)`,
  ].join("|"),
  "gu",
);
/** Browsers accept an underscore in a host name, but the library does not. */
const HOST_UNDERSCORE = /_(?=[a-z0-9])(?<=(?::\/\/|www\.)[\w.-]{2,253})/gi;
const finder = new LinkifyIt({ fuzzyLink: true })
  .add("ftp:", null)
  .add("//", null)
  .add("xmpp:", {
    validate: (text, at) =>
      /^[^\s@<>"]{1,256}@[^\s<>"]*[^\s<>".,;:!?')\]]/.exec(text.slice(at, at + 2000))?.[0]
        .length ?? 0,
  });

/** A host name without a scheme needs "www.", because "notes.md" and "setup.py" are files. */
export function findLinks(text: string): FoundLink[] {
  if (!/:\/\/|www\.|@/i.test(text)) return [];
  const masked = text
    .replace(HOST_UNDERSCORE, "x")
    .replace(SENTENCE, (found) => " ".repeat(found.length));
  return (finder.match(masked) ?? [])
    .filter(({ schema, raw }) => schema || /^www\./i.test(raw))
    .map(({ schema, index, raw, url }) => {
      const found = text.slice(index, index + raw.length).replace(/[*~]+$/, "");
      const prefix = schema ? url.slice(0, url.length - raw.length) : "https://";
      return { index, text: found, url: prefix + found };
    });
}
