// SPDX-License-Identifier: Apache-2.0
// Chooses people from the contacts and the directory. The form gets their addresses as the field "people".
import { X } from "lucide-preact";
import { useState } from "preact/hooks";
import { t } from "../i18n";
import { matches } from "../model/mentions";
import { me } from "../state/client";
import { conversations } from "../state/conversation";
import { listed } from "../state/inbox";
import { nameOf } from "../state/people";
import { Avatar, RoomAvatar } from "./avatar";
import { PersonLines, RoomLines, usePeople } from "./finder";
import { isComposing, useOptions } from "./widgets";

const isRoom = (jid: string) => conversations.get(jid)?.kind === "room";
const titleOf = (jid: string) => (isRoom(jid) ? conversations.get(jid)!.title : nameOf(jid));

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
  const { jids, hasMore, problem, isLoading } = usePeople(typed);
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
  });
  const key = (event: KeyboardEvent) => {
    if (onKeyDown(event) || isComposing(event)) return;
    if (event.key === "Enter" && typed) event.preventDefault();
    if (event.key === "Backspace" && !typed) setChosen(chosen.slice(0, -1));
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
            {titleOf(jid)}
            <input type="hidden" name="people" value={jid} />
            <button
              type="button"
              aria-label={t("Remove {0}", titleOf(jid))}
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
          role="combobox"
          value={typed}
          maxLength={100}
          autocomplete="off"
          placeholder={t("Type a name")}
          required={isRequired && chosen.length === 0}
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
      </small>
    </div>
  );
}
