// SPDX-License-Identifier: Apache-2.0
// The search above the lists: conversations, contacts, the directory and the public rooms.
import { Search, SearchX } from "lucide-preact";
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import { t } from "../i18n";
import { isAddress } from "../model/jid";
import { matches } from "../model/mentions";
import { report } from "../state/client";
import { guest } from "../state/guest";
import { listed } from "../state/inbox";
import { type FoundRoom, openRoom, searchRooms } from "../state/membership";
import { nameOf, person, searchPeople } from "../state/people";
import { readInfo, SERVICE } from "../state/room";
import { contacts } from "../state/roster";
import { closeConversation, openConversation } from "../state/view";
import { Avatar, RoomAvatar, StateText, useWatchedState } from "./avatar";
import { SearchEverywhere } from "./search";
import { Empty, isComposing, Loading, Problem, useOptions, useRequest } from "./widgets";

const PEOPLE_MAX = 20;
const ROOMS_MAX = 8;

export function focusFinder(): void {
  const input = document.querySelector<HTMLInputElement>("#finder")!;
  if (!input.offsetParent) closeConversation(); // on a phone
  setTimeout(() => {
    input.focus();
    input.select();
  });
}

/** Contacts at once, and then the directory's answer. A whole address stands for itself. */
export function usePeople(typed: string) {
  const text = guest ? "" : typed.trim();
  const {
    data = [],
    problem,
    isLoading,
  } = useRequest(text, () => (text ? searchPeople(text) : Promise.resolve([])), true);
  if (!text) return { jids: [], hasMore: false, problem: "", isLoading: false };
  const own = [...contacts.values()].filter(({ jid, name }) => matches(name || jid, text));
  const found = data.filter(({ name }) => !isLoading || matches(name, text));
  const jids = [...new Set([...own, ...found].map(({ jid }) => jid))];
  const isOfRoom = text.toLowerCase().endsWith(`@${SERVICE}`);
  if (isAddress(text) && !isOfRoom && jids.length === 0 && !isLoading)
    jids.push(text.toLowerCase());
  return {
    jids: jids.slice(0, PEOPLE_MAX),
    hasMore: jids.length > PEOPLE_MAX,
    problem: isLoading ? "" : problem && t("The directory search is not available."),
    isLoading,
  };
}

function jobOf(jid: string): string {
  return [person(jid).title, person(jid).department].filter(Boolean).join(" · ");
}

/** among: the whole list. Namesakes with the same job also get their address. */
export function PersonLines({
  jid,
  among,
  isWatched = false,
}: {
  jid: string;
  among: string[];
  isWatched?: boolean;
}) {
  const state = useWatchedState(isWatched ? jid : undefined);
  const job = jobOf(jid);
  const isAmbiguous =
    !job ||
    among.some((one) => one !== jid && nameOf(one) === nameOf(jid) && jobOf(one) === job);
  return (
    <>
      <Avatar jid={jid} state={state} />
      <span class="lines">
        <span class="line">
          <strong>{nameOf(jid)}</strong>
          <StateText state={state} />
        </span>
        <small>
          {[isAmbiguous && (person(jid).email || jid), job].filter(Boolean).join(" · ")}
        </small>
      </span>
    </>
  );
}

/** An address that is typed in full may be a room's, also at another server. */
export async function findRooms(text: string): Promise<FoundRoom[]> {
  if (!isAddress(text)) return searchRooms(text);
  const jid = text.toLowerCase();
  const info = await readInfo(jid).catch(() => undefined);
  return info?.features.has("http://jabber.org/protocol/muc")
    ? [{ jid, name: info.name || jid, description: info.description }]
    : [];
}

export function RoomLines({ room: { jid, name, description } }: { room: FoundRoom }) {
  return (
    <>
      <RoomAvatar jid={jid} />
      <span class="lines">
        <strong>{name}</strong>
        <small>{description || (jid.endsWith(`@${SERVICE}`) ? t("Room") : jid)}</small>
      </span>
    </>
  );
}

/** children: what is shown while nothing is typed. */
export function Finder({ children }: { children: ComponentChildren }) {
  const [typed, setTyped] = useState("");
  const text = typed.trim();
  const [isForMessages, setForMessages] = useState(false);
  const people = usePeople(text);
  const label = guest ? t("Search messages") : t("Search people and rooms");
  const { data: found = [], isLoading } = useRequest(
    text,
    () => (text && !guest ? findRooms(text) : Promise.resolve([])),
    true,
  );
  const own = text
    ? listed()
        .filter(({ room, title }) => room && matches(title, text))
        .map(({ jid, title }) => ({ jid, name: title, description: "" }))
    : [];
  const rooms = [
    ...own,
    ...found.filter(
      ({ jid, name }) =>
        text && !own.some((one) => one.jid === jid) && (!isLoading || matches(name, text)),
    ),
  ].slice(0, ROOMS_MAX);
  const jids = people.jids.filter((jid) => !rooms.some((room) => room.jid === jid));
  const count = isForMessages ? 0 : jids.length + rooms.length;
  const { active, onKeyDown, option } = useOptions(text, count, (index) => {
    setTyped("");
    if (index < jids.length) openConversation({ jid: jids[index]!, kind: "chat" });
    else report(openRoom(rooms[index - jids.length]!.jid));
  });
  return (
    <>
      <div class="search-box" role="search">
        <Search />
        <input
          id="finder"
          type="search"
          role="combobox"
          list={undefined} // Preact's types expect one of a search field with this role
          value={typed}
          maxLength={100}
          autocomplete="off"
          placeholder={label}
          aria-label={label}
          aria-keyshortcuts="Control+K"
          aria-expanded={count > 0}
          aria-controls={count > 0 ? "found" : undefined}
          aria-activedescendant={count > 0 ? `found-${active}` : undefined}
          onInput={(event) => {
            setForMessages(false);
            setTyped(event.currentTarget.value);
          }}
          onKeyDown={(event) => {
            if (onKeyDown(event) || isComposing(event)) return;
            if (event.key === "Escape") setTyped("");
            if (event.key === "Enter" && text && (guest ?? !(people.isLoading || isLoading)))
              setForMessages(true);
          }}
        />
      </div>
      {!text ? (
        children
      ) : isForMessages ? (
        <SearchEverywhere key={text} words={text} />
      ) : (
        <>
          <button
            id="find-messages"
            class="row"
            onClick={() => {
              setForMessages(true);
              focusFinder();
            }}
          >
            <Search />
            {t("Search all messages")}
          </button>
          {count > 0 && (
            <div id="found" class="scroller" role="listbox" aria-label={t("Search results")}>
              {jids.length > 0 && (
                <div role="group" aria-label={t("People")}>
                  <p class="caption" aria-hidden>
                    {t("People")}
                  </p>
                  {jids.map((jid, index) => (
                    <div key={jid} class="row" data-jid={jid} {...option("found", index)}>
                      <PersonLines jid={jid} among={jids} isWatched />
                    </div>
                  ))}
                </div>
              )}
              {rooms.length > 0 && (
                <div role="group" aria-label={t("Rooms")}>
                  <p class="caption" aria-hidden>
                    {t("Rooms")}
                  </p>
                  {rooms.map((room, index) => (
                    <div
                      key={room.jid}
                      class="row"
                      data-jid={room.jid}
                      {...option("found", jids.length + index)}
                    >
                      <RoomLines room={room} />
                    </div>
                  ))}
                </div>
              )}
            </div>
          )}
          <div role="status" class={count > 0 ? "" : "scroller"}>
            <Problem text={people.problem} />
            {people.hasMore && (
              <p class="hint">{t("More people match. Add a department or a job title.")}</p>
            )}
            {count === 0 &&
              (people.isLoading || isLoading ? (
                <Loading />
              ) : (
                <Empty
                  icon={SearchX}
                  title={guest ? t("Search messages") : t("No person or room was found.")}
                >
                  <p>{t("Press Enter to search all messages.")}</p>
                  {!guest && (
                    <p>{t("Try the beginning of a name, a number, or a whole address.")}</p>
                  )}
                </Empty>
              ))}
          </div>
        </>
      )}
    </>
  );
}
