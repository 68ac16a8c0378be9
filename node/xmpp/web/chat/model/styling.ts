// SPDX-License-Identifier: Apache-2.0
// Splits a body into blocks and spans: XEP-0393's styling, links and mentions. The result is only ever
// shown as text. The styling directives stay in it, so no character of a message is lost.
import type { Mention } from "./item";

export type Span =
  | { kind: "text" | "code" | "link"; text: string }
  | { kind: "mention"; text: string; jid: string }
  | { kind: "bold" | "italic" | "strike"; spans: Span[] };

export type Block = { kind: "lines" | "quote"; spans: Span[] } | { kind: "pre"; text: string };

const STYLES = { "*": "bold", _: "italic", "~": "strike" } as const;
const LINK = String.raw`(?:https?://|xmpp:(?=[^\s@]{1,256}@))[^\s<>"]+`;
// A span opens at the start, after white space, or after another opening directive (XEP-0393, 6.2).
// The bound keeps a line of opening directives from taking quadratic time.
const STYLED = String.raw`(?<!\S)(?<mark>[*_~\x60])(?!\s|\k<mark>)(?<inner>[^\n]{0,500}?\S)\k<mark>(?![a-zA-Z0-9])`;

export function escapePattern(text: string): string {
  return text.replace(/[.*+?^${}()|[\]\\/]/g, "\\$&");
}

/** Punctuation after a link belongs to the sentence, and so does a bracket that the link did not open. */
function trimLink(link: string): string {
  let end = link.length;
  const closers = link.includes("(") ? ".,;:!?'*_~" : ".,;:!?'*_~)]";
  while (closers.includes(link[end - 1]!)) end--;
  return link.slice(0, end);
}

function spansOf(text: string, mentions: Mention[], isStyled = true): Span[] {
  const names = mentions
    .map((one) => one.text)
    .filter(Boolean)
    .sort((a, b) => b.length - a.length)
    .map(escapePattern);
  const pattern = new RegExp(
    [`(?<link>${LINK})`, ...(isStyled ? [STYLED] : []), ...names].join("|"),
    "gu",
  );
  const spans: Span[] = [];
  let position = 0;
  for (let match; (match = pattern.exec(text));) {
    const { link, mark, inner = "" } = match.groups!;
    const found = link ? trimLink(link) : match[0];
    if (match.index > position)
      spans.push({ kind: "text", text: text.slice(position, match.index) });
    if (link) spans.push({ kind: "link", text: found });
    else if (mark === "`") spans.push({ kind: "code", text: found });
    else if (mark) {
      const directive: Span = { kind: "text", text: mark };
      spans.push({
        kind: STYLES[mark as keyof typeof STYLES],
        spans: [directive, ...spansOf(inner, mentions), directive],
      });
    } else
      spans.push({
        kind: "mention",
        text: found,
        jid: mentions.find((one) => one.text === found)!.jid,
      });
    position = pattern.lastIndex = match.index + found.length;
  }
  if (position < text.length) spans.push({ kind: "text", text: text.slice(position) });
  return spans;
}

export function blocksOf(body: string, mentions: Mention[] = [], isUnstyled = false): Block[] {
  if (isUnstyled) return [{ kind: "lines", spans: spansOf(body, mentions, false) }];
  const groups: { kind: Block["kind"]; lines: string[] }[] = [];
  let isInPre = false;
  for (const line of body.split("\n")) {
    const opens: boolean = !isInPre && /^```[^`]*$/.test(line);
    const kind = isInPre || opens ? "pre" : line.startsWith(">") ? "quote" : "lines";
    if (opens || groups.at(-1)?.kind !== kind) groups.push({ kind, lines: [] });
    groups.at(-1)!.lines.push(line);
    isInPre = opens || (isInPre && line !== "```");
  }
  return groups.map(({ kind, lines }) =>
    kind === "pre"
      ? { kind, text: lines.join("\n") }
      : { kind, spans: spansOf(lines.join("\n"), mentions) },
  );
}

/** For previews and notifications: the beginning, as one line. */
export function plain(body: string): string {
  return body.slice(0, 300).replace(/\s+/g, " ").trim();
}

export function isOnlyEmoji(body: string): boolean {
  return (
    body.length <= 24 &&
    /^(?:\p{Extended_Pictographic}|\p{Emoji_Modifier}|\u200d|\ufe0f| )+$/u.test(body)
  );
}
