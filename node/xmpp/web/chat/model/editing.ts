// SPDX-License-Identifier: Apache-2.0
// What the formatting buttons do to the text of the message field (XEP-0393).
import { LIST_MARK } from "./styling";

export type Style = "*" | "_" | "~" | "`" | "> " | "- " | "1. ";

/** Replaces the range with the text. Afterwards the text is selected, or the caret is `caret` characters into it. */
export interface Edit {
  start: number;
  end: number;
  text: string;
  caret?: number;
}

function lineStart(value: string, at: number): number {
  return value.slice(0, at).lastIndexOf("\n") + 1;
}

/** A block begins and ends with a line. */
export function asBlock(value: string, start: number, end: number, block: string): Edit {
  const text = `${lineStart(value, start) < start ? "\n" : ""}${block}${value[end] === "\n" ? "" : "\n"}`;
  return { start, end, text, caret: text.length };
}

function markLines(value: string, from: number, to: number, style: Style): Edit {
  const start = lineStart(value, from);
  const end = `${value}\n`.indexOf("\n", Math.max(from, to - 1));
  const lines = value.slice(start, end).split("\n");
  const markOf = (index: number) => (style === "1. " ? `${index + 1}. ` : style);
  const isMarked = lines.every((line, index) => line.startsWith(markOf(index)));
  const text = lines
    .map((line, index) =>
      isMarked
        ? line.slice(markOf(index).length)
        : markOf(index) + (style === "> " ? line : line.replace(LIST_MARK, "")),
    )
    .join("\n");
  return { start, end, text, caret: from === to ? text.length : undefined };
}

/** A second use removes the style. */
export function applyStyle(value: string, start: number, end: number, style: Style): Edit {
  if (style.endsWith(" ")) return markLines(value, start, end, style);
  const chosen = value.slice(start, end);
  if (style === "`" && chosen.includes("\n"))
    return asBlock(value, start, end, `\`\`\`\n${chosen.replace(/\n$/, "")}\n\`\`\``);
  // A span stays in one line, begins after white space, and has none inside its directives.
  const space = /\S/.test(value[start - 1] ?? "") && !/^\s/.test(chosen) ? " " : "";
  if (!chosen.trim())
    return { start: end, end, text: space + style + style, caret: space.length + 1 };
  const isStyled = (part: string) =>
    part.length > 2 && part.startsWith(style) && part.endsWith(style);
  const text = chosen.replace(/\S(?:.*\S)?/g, (part) =>
    isStyled(part) ? part.slice(1, -1) : style + part + style,
  );
  return { start, end, text: space + text };
}

/** A new line in a list begins the next item. After an empty item, the list ends. */
export function continueList(value: string, caret: number): Edit | undefined {
  const start = lineStart(value, caret);
  const line = value.slice(start, caret);
  const mark = LIST_MARK.exec(line)?.[0];
  if (!mark) return undefined;
  if (line === mark) return { start, end: caret, text: "", caret: 0 };
  const text = `\n${mark.replace(/\d+/, (number) => String(Number(number) + 1))}`;
  return { start: caret, end: caret, text, caret: text.length };
}

/** What has been typed after a ":" before the caret. Times and ":)" do not count. */
export function typedEmoji(text: string, caret: number): string | undefined {
  return /(?:^|\s):([a-z][a-z_-]{1,30}:?)$/.exec(text.slice(0, caret))?.[1];
}
