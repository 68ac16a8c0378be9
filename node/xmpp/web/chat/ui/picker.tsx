// SPDX-License-Identifier: Apache-2.0
// Chooses people from the contacts and the directory. The form gets their addresses as the field "people".
import { X } from "lucide-preact";
import { useState } from "preact/hooks";
import { t } from "../i18n";
import { isAddress } from "../model/jid";
import { matches } from "../model/mentions";
import { me } from "../state/client";
import { conversations } from "../state/conversation";
import { guest } from "../state/guest";
import { listed } from "../state/inbox";
import { isNobody, nameOf } from "../state/people";
import { nameWithAddress } from "../state/room_admin";
import { Avatar, RoomAvatar } from "./avatar";
import { PersonLines, RoomLines, usePeople } from "./finder";
import { isComposing, useOptions, useRequest } from "./widgets";

const isRoom = (jid: string) => conversations.get(jid)?.kind === "room";
const titleOf = (jid: string) => (isRoom(jid) ? conversations.get(jid)!.title : nameOf(jid));

/** Namesakes get their address. */
function chipOf(jid: string, chosen: string[]): string {
  const hasNamesake = chosen.some((one) => one !== jid && titleOf(one) === titleOf(jid));
  return hasNamesake && !isRoom(jid) ? nameWithAddress(jid) : titleOf(jid);
}

/** A whole address is offered only once the server has said that somebody may have it. */
function useRealPeople(typed: string): ReturnType<typeof usePeople> {
  const people = usePeople(typed);
  const address = !guest && isAddress(typed.trim()) ? typed.trim().toLowerCase() : "";
  const { data, isLoading, problem } = useRequest(
    address,
    async () => address && !(await isNobody(address)) && address,
    true,
  );
  return {
    ...people,
    jids: people.jids.filter((jid) => jid !== address || data === address),
    isLoading: people.isLoading || (address !== "" && isLoading),
    problem: people.problem || problem,
  };
}

export function pickedIn(data: FormData): string[] {
  return data.getAll("people") as string[];
}

export function Picker({
  label,
  initial = [],
  isRequired,
  hasRooms,
}: {
  label: string;
  initial?: string[];
  isRequired?: boolean;
  /** It also offers the user's rooms. */
  hasRooms?: boolean;
}) {
  const [chosen, setChosen] = useState(initial);
  const [typed, setTyped] = useState("");
  const { jids, hasMore, problem, isLoading } = useRealPeople(typed);
  const [isUnpicked, setUnpicked] = useState(false);
  const unpicked = typed.trim() && t("Choose a person from the list, or clear the field.");
  const rooms =
    hasRooms && typed.trim()
      ? listed().filter(({ room, title }) => room && matches(title, typed))
      : [];
  const offered = [...rooms.map(({ jid }) => jid), ...jids].filter(
    (jid) => jid !== me && !chosen.includes(jid),
  );
  const { active, onKeyDown, option } = useOptions(typed, offered.length, (index) => {
    setChosen([...chosen, offered[index]!]);
    setTyped("");
    setUnpicked(false);
  });
  const key = (event: KeyboardEvent) => {
    if (onKeyDown(event) || isComposing(event)) return;
    if (event.key === "Enter" && typed) event.preventDefault();
    if (event.key === "Backspace" && !typed && !event.repeat) setChosen(chosen.slice(0, -1));
  };
  const isOpen = offered.length > 0;
  return (
    <div class="field">
      <label for="picker">{label}</label>
      <div class="picker">
        {chosen.map((jid) => (
          <span key={jid} class="chip">
            {isRoom(jid) ? (
              <RoomAvatar jid={jid} size="small" />
            ) : (
              <Avatar jid={jid} size="small" />
            )}
            <span title={jid}>{chipOf(jid, chosen)}</span>
            <input type="hidden" name="people" value={jid} />
            <button
              type="button"
              aria-label={t("Remove {0}", chipOf(jid, chosen))}
              onClick={() => {
                setChosen(chosen.filter((one) => one !== jid));
                document.getElementById("picker")!.focus();
              }}
            >
              <X />
            </button>
          </span>
        ))}
        <input
          id="picker"
          ref={(input) => input?.setCustomValidity(unpicked)}
          onInvalid={() => setUnpicked(unpicked !== "")}
          role="combobox"
          value={typed}
          maxLength={100}
          autocomplete="off"
          placeholder={t("Type a name")}
          required={isRequired && chosen.length === 0}
          pattern={isRequired && chosen.length === 0 ? ".*\\S.*" : undefined}
          aria-expanded={isOpen}
          aria-controls={isOpen ? "offered" : undefined}
          aria-activedescendant={isOpen ? `offered-${active}` : undefined}
          onInput={(event) => setTyped(event.currentTarget.value)}
          onKeyDown={key}
        />
      </div>
      {isOpen && (
        <div id="offered" class="options" role="listbox" aria-label={t("Search results")}>
          {offered.map((jid, index) => (
            <div key={jid} class="row" data-jid={jid} {...option("offered", index)}>
              {isRoom(jid) ? (
                <RoomLines room={{ jid, name: titleOf(jid), description: "" }} />
              ) : (
                <PersonLines jid={jid} among={offered} />
              )}
            </div>
          ))}
        </div>
      )}
      <small role="status">
        {hasMore && t("More people match. Add a department or a job title.")}
        {typed.trim() && !isOpen && !isLoading && (problem || t("Nothing was found."))}
        {isUnpicked && ` ${unpicked}`}
      </small>
    </div>
  );
}
