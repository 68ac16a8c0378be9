// SPDX-License-Identifier: Apache-2.0
// The emoji picker. Its list is loaded when it is first opened.
import { Search } from "lucide-preact";
import { useState } from "preact/hooks";
import { t } from "../i18n";
import { showPopover, useClose } from "./layers";
import { isComposing, moveFocus, useRequest } from "./widgets";

export const QUICK_EMOJIS = [
  "👍",
  "❤️",
  "😂",
  "🎉",
  "🙏",
  "👀",
  "✅",
  "👏",
  "😊",
  "🤔",
  "😮",
  "😢",
  "🔥",
  "💯",
  "🚀",
  "👋",
];
const COLUMNS = 8;
const SHOWN = 96; // at first, and as many more when the user scrolls

export type Emoji = [emoji: string, name: string];

let all: Emoji[] | undefined;

export async function loadEmojis(): Promise<Emoji[]> {
  return (all ??= (await (await fetch("emoji.json")).json()) as Emoji[]);
}

function Emojis({ choose }: { choose: (emoji: string) => void }) {
  const close = useClose();
  const [typed, setTyped] = useState("");
  const [limit, setLimit] = useState(SHOWN);
  const { data = all ?? [] } = useRequest("", loadEmojis);
  const text = typed.trim().toLowerCase();
  const quick = QUICK_EMOJIS.map(
    (emoji): Emoji => data.find(([one]) => one === emoji) ?? [emoji, emoji],
  );
  const found = text
    ? data.filter(([, name]) => name.toLowerCase().includes(text))
    : [...quick, ...data.filter(([one]) => !QUICK_EMOJIS.includes(one))];
  const pick = (emoji: string) => {
    close();
    choose(emoji);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (isComposing(event) || !found[0] || !["Enter", "ArrowDown"].includes(event.key)) return;
    event.preventDefault();
    if (event.key === "Enter") pick(found[0][0]);
    else document.querySelector<HTMLElement>(".emojis button")?.focus();
  };
  return (
    <>
      <div class="search-box">
        <Search />
        <input
          type="search"
          aria-label={t("Search emoji")}
          placeholder={t("Search emoji")}
          onInput={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={onKeyDown}
        />
      </div>
      <div
        class="emojis"
        onKeyDown={(event) => moveFocus(event, "button", COLUMNS)}
        onScroll={({ currentTarget: list }) =>
          list.scrollHeight - list.scrollTop < 2 * list.clientHeight && setLimit(limit + SHOWN)
        }
      >
        {found.slice(0, limit).map(([emoji, name], index) => (
          <button
            key={emoji}
            class="emoji"
            title={name}
            tabIndex={index ? -1 : 0}
            onClick={() => pick(emoji)}
          >
            {emoji}
          </button>
        ))}
      </div>
    </>
  );
}

export function showEmojis(anchor: HTMLElement, choose: (emoji: string) => void): void {
  showPopover(anchor, t("Emoji"), () => <Emojis choose={choose} />);
}
