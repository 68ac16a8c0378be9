// SPDX-License-Identifier: Apache-2.0
// Tables are preformatted text with aligned columns, which every client can show.

const WIDE =
  /[\p{sc=Hangul}\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{Emoji_Presentation}\uff01-\uff60]/gu;
/** A spreadsheet quotes a cell that has a line break. */
const CELL = /(?:"((?:[^"]|"")*)"|([^\t\n]*))(\t|\n|$)/g;
const PASTED_MAX = 100_000;

const widthOf = (text: string) => [...text].length + (text.match(WIDE)?.length ?? 0);

function readCells(text: string): string[][] {
  const rows: string[][] = [[]];
  for (const [, quoted, plain = "", end] of text.matchAll(CELL)) {
    rows.at(-1)!.push((quoted?.replaceAll('""', '"') ?? plain).replace(/\s+/g, " ").trim());
    if (!end) break;
    if (end === "\n") rows.push([]);
  }
  return rows;
}

/** For cells from a spreadsheet or a web page; otherwise undefined. Indented code has no first column. */
export function writeTable(pasted: string): string | undefined {
  if (pasted.length > PASTED_MAX || !pasted.includes("\t")) return undefined;
  const rows = readCells(pasted.replaceAll("\r\n", "\n").replace(/\n+$/, ""));
  const [head = []] = rows;
  if (
    rows.length < 2 ||
    rows.some((row) => row.length !== head.length) ||
    !rows.some(([cell]) => cell)
  )
    return undefined;
  const widths = head.map((_, at) => Math.max(1, ...rows.map((row) => widthOf(row[at]!))));
  const lines = rows.map((row) =>
    row
      .map((cell, at) => cell + " ".repeat(widths[at]! - widthOf(cell)))
      .join(" | ")
      .trimEnd(),
  );
  lines.splice(1, 0, widths.map((width) => "-".repeat(width)).join("-|-"));
  return ["```", ...lines, "```"].join("\n");
}

/** The rows of a preformatted block that is such a table. */
export function readTable(block: string): string[][] | undefined {
  const [opening, head = "", rule = "", ...rest] = block.replace(/\n```$/, "").split("\n");
  if (opening !== "```" || !/^-+(\|-+)+$/.test(rule)) return undefined;
  const rows = [head, ...rest].map((line) => line.split("|").map((cell) => cell.trim()));
  return rows.every((row) => row.length === rule.split("|").length) ? rows : undefined;
}
