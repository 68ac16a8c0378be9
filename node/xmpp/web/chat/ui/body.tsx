// SPDX-License-Identifier: Apache-2.0
// The text of a message.
import type { ComponentChildren } from "preact";
import type { Mention } from "../model/item";
import { type Block, blocksOf, isOnlyEmoji, type Span } from "../model/styling";
import { readTable } from "../model/table";
import { me } from "../state/client";

const TAGS = { bold: "strong", italic: "em", strike: "s" } as const;

function spanOf(span: Span): ComponentChildren {
  if ("spans" in span) {
    const Tag = TAGS[span.kind];
    return <Tag>{span.spans.map(spanOf)}</Tag>;
  }
  if (span.kind === "mention")
    return <span class={span.jid === me ? "mention is-own" : "mention"}>{span.text}</span>;
  if (span.kind === "link")
    return (
      <a href={span.url} target="_blank" rel="noreferrer">
        {span.text}
      </a>
    );
  return span.kind === "code" ? <code>{span.text}</code> : span.text;
}

function blockOf(block: Block): ComponentChildren {
  if (block.kind === "pre") {
    const [head, ...rows] = readTable(block.text) ?? [];
    if (!head) return <pre>{block.text}</pre>;
    return (
      <div class="table" tabIndex={0}>
        <table>
          <thead>
            <tr>{head.map((cell) => (cell ? <th>{cell}</th> : <td />))}</tr>
          </thead>
          <tbody>
            {rows.map((row) => (
              <tr>
                {row.map((cell) => (
                  <td>{cell}</td>
                ))}
              </tr>
            ))}
          </tbody>
        </table>
      </div>
    );
  }
  const spans = block.spans.map(spanOf);
  if (block.kind !== "item")
    return block.kind === "quote" ? <blockquote>{spans}</blockquote> : spans;
  return (
    <div class="item">
      <span>{spans[0]}</span>
      <span>{spans.slice(1)}</span>
    </div>
  );
}

export function Body({
  text,
  mentions,
  isUnstyled,
}: {
  text: string;
  mentions: Mention[];
  isUnstyled?: boolean;
}) {
  return (
    <div class={isOnlyEmoji(text) ? "text is-emoji" : "text"} dir="auto">
      {blocksOf(text, mentions, isUnstyled).map(blockOf)}
    </div>
  );
}
