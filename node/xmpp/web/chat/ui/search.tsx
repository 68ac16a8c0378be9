// SPDX-License-Identifier: Apache-2.0
// The panel that searches the archive on the server. A result opens its context.
import { Search, SearchX } from "lucide-preact";
import { useRef, useState } from "preact/hooks";
import { locale, t } from "../i18n";
import { fullTime } from "../model/format";
import { ME } from "../model/item";
import { escapePattern } from "../model/styling";
import { type Found, type Search as Query, searchPage } from "../state/archive";
import { explain, me } from "../state/client";
import { authorName, type Conversation, conversationOf } from "../state/conversation";
import { openConversation, showPanel } from "../state/view";
import { Avatar } from "./avatar";
import { Empty, isComposing, Loading, moveFocus, Problem } from "./widgets";

const LEAD = 40; // characters before the first match

interface Results {
  query?: Query;
  found: Found[];
  before?: string;
  problem?: string;
  isLoading?: boolean;
}

/** It outlasts the panel while a result leads to another chat. */
let kept: { jid: string; results: Results } | undefined;

/** A corrected message is listed once, with its newest text that matches. */
function distinct(found: Found[]): Found[] {
  const seen = new Set<string>();
  return found.filter(({ address, item }) => {
    const key = `${address.jid} ${item.author} ${item.kind === "correction" ? item.target : item.id}`;
    const isCorrected = seen.has(key);
    if (item.kind === "correction") seen.add(key);
    return !isCorrected;
  });
}

function Excerpt({ text, words }: { text: string; words: string }) {
  const patterns = words
    .split(/[\s"]+/)
    .filter(Boolean)
    .map(escapePattern);
  const parts =
    patterns.length > 0 ? text.split(new RegExp(`(${patterns.join("|")})`, "iu")) : [text];
  if (parts.length > 1 && parts[0]!.length > LEAD)
    parts[0] = `…${[...parts[0]!].slice(-LEAD).join("")}`;
  return (
    <span class="excerpt">
      {parts.slice(0, 21).map((part, index) => (index % 2 ? <mark>{part}</mark> : part))}
    </span>
  );
}

function Result({
  found: { address, item, corrected },
  query,
  open,
}: {
  found: Found;
  query: Query;
  open: () => void;
}) {
  const name = authorName(item);
  return (
    <li>
      <button class="row" onClick={open}>
        <Avatar jid={item.jid} name={name} size="small" />
        <span class="lines">
          <strong>
            {name}
            {!query.address && item.author === ME && ` → ${conversationOf(address).title}`}
          </strong>
          <small>
            {fullTime(item.time, locale())}{" "}
            {(item.kind === "correction" || corrected) && t("(edited)")}
          </small>
          <Excerpt
            text={(corrected ?? item.body) || (item.file?.name ?? "")}
            words={query.words}
          />
        </span>
      </button>
    </li>
  );
}

function senders({ room, jid, kind, title }: Conversation): [address: string, name: string][] {
  if (!room) return kind === "chat" && jid !== me ? [[jid, title]] : [];
  const others = [...room.occupants.values()]
    .filter((one) => one.jid !== me)
    .map((one) => [one.jid ?? `${jid}/${one.nick}`, authorName(one)] as const);
  const absent = [...room.members.keys()]
    .filter((one) => one !== me)
    .map((one) => [one, authorName({ jid: one })] as const);
  return [...new Map([...absent, ...others])].sort((a, b) => a[1].localeCompare(b[1]));
}

export function SearchPanel({ conversation }: { conversation: Conversation }) {
  const [results, setResults] = useState<Results>(() =>
    kept?.jid === conversation.jid ? kept.results : { found: [] },
  );
  const turn = useRef(0);
  const form = useRef<HTMLFormElement>(null);
  const { query, found, before, problem = "", isLoading } = results;
  /** The server answers after a second at the latest, so a long archive takes several requests. */
  const more = async (next: Results & { query: Query }) => {
    const own = ++turn.current;
    const count = next.found.length;
    setResults({ ...next, isLoading: true });
    try {
      do {
        const page = await searchPage(next.query, next.before ?? "");
        if (own !== turn.current) return;
        next = {
          query: next.query,
          found: [...next.found, ...page.found],
          before: page.before,
        };
      } while (next.before && next.found.length === count);
      setResults(next);
    } catch (error) {
      if (own === turn.current) setResults({ ...next, problem: explain(error) });
    }
  };
  const submit = (event: Event) => {
    const data = new FormData(form.current!);
    const [words = "", sender = ""] = ["words", "sender"].map((name) =>
      (data.get(name) as string).trim(),
    );
    event.preventDefault();
    if (words || sender)
      void more({
        query: { words, sender, address: data.get("scope") ? undefined : conversation },
        found: [],
      });
  };
  const open = ({ address, item }: Found) => {
    kept = { jid: address.jid, results };
    openConversation(address, item);
    if (!document.querySelector<HTMLElement>("#messages")?.offsetParent) showPanel(undefined); // it covers the messages
  };
  return (
    <>
      <form
        ref={form}
        class="search-form"
        onSubmit={submit}
        onKeyDown={(event) =>
          event.key === "Enter" && isComposing(event) && event.preventDefault()
        }
      >
        <div class="search-box">
          <Search />
          <input
            name="words"
            type="search"
            maxLength={200}
            defaultValue={query?.words}
            autocomplete="off"
            aria-label={t("Words")}
            placeholder={t("Type words, then Enter")}
          />
        </div>
        <select name="sender" aria-label={t("Sender")} onChange={submit}>
          <option value="">{t("From anybody")}</option>
          <option value={me}>{t("From me")}</option>
          {senders(conversation).map(([address, name]) => (
            <option key={address} value={address}>
              {name}
            </option>
          ))}
        </select>
        {!conversation.room && (
          <select name="scope" aria-label={t("Where")} onChange={submit}>
            <option value="">{t("In this chat")}</option>
            <option value="all" selected={query && !query.address ? true : undefined}>
              {t("In all my chats")}
            </option>
          </select>
        )}
      </form>
      <div class="scroller">
        <ul id="results" onKeyDown={(event) => moveFocus(event, ".row")}>
          {distinct(found).map((one) => (
            <Result key={one.item.stanzaId} found={one} query={query!} open={() => open(one)} />
          ))}
        </ul>
        <Problem text={problem} />
        <div role="status">
          {isLoading ? (
            <Loading />
          ) : (
            query &&
            found.length === 0 &&
            !problem && <Empty icon={SearchX} title={t("No message was found.")} />
          )}
        </div>
        {before && !isLoading && (
          <button
            class="button more"
            onClick={() => void more({ query: query!, found, before })}
          >
            {t("Older messages")}
          </button>
        )}
      </div>
    </>
  );
}
