// SPDX-License-Identifier: Apache-2.0
// The formatting buttons of the message field, and their keys.
import { Bold, Code, Italic, List, ListOrdered, Strikethrough, TextQuote } from "lucide-preact";
import { t } from "../i18n";
import type { Style } from "../model/editing";
import { IconButton } from "./widgets";

/** With Control or Command. */
export const STYLE_KEYS: Record<string, Style | undefined> = { KeyB: "*", KeyI: "_" };

export function Formatting({ apply }: { apply: (style: Style) => void }) {
  const styles = [
    ["*", Bold, t("Bold")],
    ["_", Italic, t("Italic")],
    ["~", Strikethrough, t("Strikethrough")],
    ["`", Code, t("Code")],
    ["> ", TextQuote, t("Quotation")],
    ["- ", List, t("Bulleted list")],
    ["1. ", ListOrdered, t("Numbered list")],
  ] as const;
  return (
    <div class="formatting" role="group" aria-label={t("Formatting")}>
      {styles.map(([style, icon, label]) => (
        <IconButton icon={icon} label={label} onClick={() => apply(style)} />
      ))}
    </div>
  );
}
