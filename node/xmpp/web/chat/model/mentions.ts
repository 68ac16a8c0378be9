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

/**
 * Finds "@Name" for each of these people. The longest name wins. chosen: those whom the user has picked, in
 * that order, which tells namesakes apart. A name that stays ambiguous gets no reference.
 */
export function findMentions(body: string, people: Named[], chosen: Named[] = []): Reference[] {
  const present = [...chosen, ...people]
    .filter(({ name }) => name && body.includes(`@${name}`))
    .sort((a, b) => b.name.length - a.name.length);
  if (present.length === 0) return [];
  const pattern = new RegExp(
    `${WORD_START}@(${present.map(({ name }) => escapePattern(name)).join("|")})${WORD_END}`,
    "gu",
  );
  const found = [...body.matchAll(pattern)];
  return found.flatMap((match) => {
    const same = found.filter((one) => one[1] === match[1]);
    const picked = chosen.filter(({ name }) => name === match[1]).slice(-same.length);
    const named = people.filter(({ name }) => name === match[1]);
    const meant =
      picked[same.indexOf(match)] ?? picked.at(-1) ?? (named[1] ? undefined : named[0]);
    const begin = codePoints(body.slice(0, match.index));
    return meant ? [{ jid: meant.jid, begin, end: begin + codePoints(match[0]) }] : [];
  });
}

export const EVERYBODY = ["all", "here", "channel", "everyone"];

/** Whether "@NAME" stands outside links and quotations. These are the rules of mention.c. */
export function hasGroupMention(body: string, groups: string[]): boolean {
  const names = groups.map(escapePattern).join("|");
  return new RegExp(`(?<![a-z0-9])@(?:${names})(?![-_.@]?[a-z0-9])`, "i").test(
    body.replace(/^>.*|:\/\/[!-\x7f]*/gm, " "),
  );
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
