// SPDX-License-Identifier: Apache-2.0
// The text of a message.
import type { ComponentChildren } from "preact";
import type { Mention } from "../model/item";
import { blocksOf, isOnlyEmoji, type Span } from "../model/styling";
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
      <a href={span.text} target="_blank" rel="noreferrer">
        {span.text}
      </a>
    );
  return span.kind === "code" ? <code>{span.text}</code> : span.text;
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
      {blocksOf(text, mentions, isUnstyled).map((block) =>
        block.kind === "pre" ? (
          <pre>{block.text}</pre>
        ) : block.kind === "quote" ? (
          <blockquote>{block.spans.map(spanOf)}</blockquote>
        ) : (
          block.spans.map(spanOf)
        ),
      )}
    </div>
  );
}
