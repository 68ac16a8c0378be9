// SPDX-License-Identifier: Apache-2.0
// The search panel, and the results of any search. A result opens its context.
import { AtSign, Search as SearchIcon, SearchX } from "lucide-preact";
import { useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import { locale, t } from "../i18n";
import { fullTime } from "../model/format";
import { ME } from "../model/item";
import { escapePattern } from "../model/styling";
import { me, sessionNumber } from "../state/client";
import { authorName, type Conversation, conversationOf } from "../state/conversation";
import { listed } from "../state/inbox";
import { type Found, type Query, Search } from "../state/search";
import { openConversation, showPanel } from "../state/view";
import { Avatar } from "./avatar";
import { FileCard } from "./file";
import { Empty, isComposing, Loading, moveFocus, Problem } from "./widgets";

const LEAD = 40; // characters before the first match

/** It outlasts the panel while a result leads to another chat. */
let kept: { jid: string; search: Search } | undefined;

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

/** On a narrow screen, the panel covers the messages. */
export function uncoverMessages(): void {
  if (!document.querySelector<HTMLElement>("#messages")?.offsetParent) showPanel(undefined);
}

export function Result({
  found: { address, item, corrected },
  query,
  open,
}: {
  found: Found;
  query: Query;
  open: () => void;
}) {
  const name = authorName(item);
  const { title, room, counter } = conversationOf(address);
  const { mentions, readIndex } = counter.summary;
  const isNew = query.isForMentions && mentions > 0 && parseInt(item.stanzaId!) > readIndex;
  return (
    <button class="row" onClick={open}>
      <Avatar jid={item.jid} name={name} size="small" />
      <span class="lines">
        <strong>
          {name}
          {!query.conversation && (room || item.author === ME) && ` → ${title}`}
        </strong>
        <small>
          {fullTime(item.time, locale())}{" "}
          {(item.kind === "correction" || corrected) && t("(edited)")}
        </small>
        <Excerpt
          text={
            [item.subject, corrected ?? item.body].filter(Boolean).join(": ") ||
            (query.isForFiles ? "" : (item.file?.name ?? ""))
          }
          words={query.words ?? ""}
        />
      </span>
      {isNew && (
        <span class="badge mentions" role="img" aria-label={t("Unread")}>
          @
        </span>
      )}
    </button>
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

export function Results({
  id,
  search,
  opening,
}: {
  id: string;
  search: Search;
  opening?: (found: Found) => void;
}) {
  const { query, found, problems, isLoading, isDone } = search;
  useLayoutEffect(() => {
    if (found.length === 0 || isLoading) void search.more();
    return () => search.pause();
  }, [search]);
  const open = (one: Found) => {
    opening?.(one);
    openConversation(one.address, one.item);
  };
  const nothing = query.isForMentions ? (
    <Empty icon={AtSign} title={t("Nobody has mentioned you in the last 30 days.")} />
  ) : (
    <Empty
      icon={SearchX}
      title={query.isForFiles ? t("No files were shared here.") : t("No message was found.")}
    />
  );
  return (
    <>
      <ul id={id} class="results" onKeyDown={(event) => moveFocus(event, ".row")}>
        {distinct(found).map((one) => (
          <li key={`${one.address.jid} ${one.item.stanzaId}`}>
            <Result found={one} query={query} open={() => open(one)} />
            {query.isForFiles && <FileCard file={one.item.file!} />}
          </li>
        ))}
      </ul>
      <Problem
        text={
          problems.length > 0 ? `${t("Not everything could be searched.")} ${problems[0]}` : ""
        }
      />
      <div role="status">
        {isLoading ? <Loading /> : isDone && found.length + problems.length === 0 && nothing}
      </div>
      {!isDone && !isLoading && found.length > 0 && (
        <button class="button more" onClick={() => void search.more()}>
          {t("Older messages")}
        </button>
      )}
    </>
  );
}

/** It searches again when a mention arrives, or the rooms change. */
export function Mentions() {
  const rooms = listed().filter(({ room }) => room);
  const arrivals = rooms.reduce((sum, one) => sum + one.mentionArrivals, 0);
  const search = useMemo(
    () => new Search({ isForMentions: true }),
    [arrivals, rooms.length, sessionNumber],
  );
  return <Results id="mention-list" search={search} />;
}

export function SearchPanel({ conversation }: { conversation: Conversation }) {
  const [search, setSearch] = useState(
    kept?.jid === conversation.jid ? kept.search : undefined,
  );
  const form = useRef<HTMLFormElement>(null);
  const query = search?.query;
  const submit = (event: Event) => {
    const data = new FormData(form.current!);
    const [words = "", sender = ""] = ["words", "sender"].map((name) =>
      (data.get(name) as string).trim(),
    );
    event.preventDefault();
    if (words || sender)
      setSearch(
        new Search({
          words,
          sender,
          conversation: data.get("scope") ? undefined : conversation,
        }),
      );
  };
  const opening = ({ address }: Found) => {
    kept = { jid: address.jid, search: search! };
    uncoverMessages();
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
          <SearchIcon />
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
        <select name="scope" aria-label={t("Where")} onChange={submit}>
          <option value="">{conversation.room ? t("In this room") : t("In this chat")}</option>
          <option value="all" {...{ defaultSelected: query && !query.conversation }}>
            {t("Everywhere")}
          </option>
        </select>
      </form>
      <div class="scroller">
        {search && <Results id="results" search={search} opening={opening} />}
      </div>
    </>
  );
}
