// SPDX-License-Identifier: Apache-2.0
// The fields that narrow a search of messages.
import { useEffect } from "preact/hooks";
import { Refused } from "../connection/account";
import { t } from "../i18n";
import { resourceOf } from "../model/jid";
import type { Found } from "../state/archive";
import { me, quietly } from "../state/client";
import { authorName, type Conversation, conversations } from "../state/conversation";
import { guest } from "../state/guest";
import { listed } from "../state/inbox";
import { loadInfo } from "../state/room";
import { loadMembers } from "../state/room_admin";
import { contacts } from "../state/roster";
import type { Query } from "../state/search";
import { FormDialog, show } from "./layers";
import { pickedIn, Picker } from "./picker";

const OTHER = "other";

type Choice = [address: string, name: string];

/** Namesakes also get their addresses. */
function sorted(choices: Choice[]): Choice[] {
  const distinct = [...new Map(choices)];
  const counts = new Map<string, number>();
  for (const [, name] of distinct) counts.set(name, (counts.get(name) ?? 0) + 1);
  return distinct
    .map(([jid, name]): Choice => [jid, counts.get(name)! > 1 ? `${name} (${jid})` : name])
    .sort((a, b) => a[1].localeCompare(b[1]));
}

/** Such a room is searched only by nickname, even by a moderator, who sees the addresses. */
function hidesAddresses(conversation: Conversation | undefined): boolean {
  return conversation?.room?.info?.features.has("muc_nonanonymous") === false;
}

/** The likely ones, who need not be online, and the chosen one. */
function sendersIn({ conversation, sender }: Query, found: Found[]): Choice[] {
  const { room, timeline } = conversation ?? {};
  const people: { jid?: string; nick?: string }[] = found.map(({ item }) => item);
  if (room) people.push(...room.occupants.values(), ...timeline!.messages);
  const chats = (conversation ? [conversation] : listed()).filter(
    ({ kind }) => kind === "chat",
  );
  const addresses = [
    ...chats.map(({ jid }) => jid),
    ...(conversation ? (room?.members.keys() ?? []) : contacts.keys()),
  ].filter((jid) => jid.includes("@"));
  const isHidden = hidesAddresses(conversation);
  const choices = [...addresses.map((jid) => ({ jid, nick: "" })), ...people]
    .filter(({ jid }) => jid !== me)
    .flatMap(({ jid, nick }): Choice[] => {
      if (jid && !isHidden) return [[jid, authorName({ jid, nick })]];
      return room && nick ? [[`${room.jid}/${nick}`, nick]] : [];
    });
  if (sender && sender !== me)
    choices.unshift([sender, authorName({ jid: sender, nick: resourceOf(sender) })]);
  return sorted(choices);
}

function askForSender(choose: (sender: string) => void): void {
  const submit = (_: unknown, data: FormData) => {
    const [sender, another] = pickedIn(data);
    if (!sender || another) throw new Refused(t("Choose one person from the list."));
    choose(sender);
  };
  show(() => (
    <FormDialog title={t("Narrow the search")} verb={t("Done")} submit={submit}>
      <Picker label={t("Sender")} isRequired />
    </FormDialog>
  ));
}

function Options({ choices }: { choices: Choice[] }) {
  return choices.map(([address, name]) => (
    <option key={address} value={address}>
      {name}
    </option>
  ));
}

/** here: the conversation whose panel this is. */
export function SearchFilters({
  query,
  found = [],
  here,
  change,
}: {
  query: Query;
  found?: Found[];
  here?: Conversation;
  change: (fields: Query) => void;
}) {
  const { conversation, sender = "", firstDay = "", lastDay = "", hasFile = false } = query;
  const others = listed().filter((one) => one !== here && one.kind !== "announcement");
  const place = (jid: string) => {
    const next = conversations.get(jid);
    const mayWriteThere =
      !resourceOf(sender) &&
      (next?.room ? !hidesAddresses(next) : !next || next.jid === sender);
    change({ conversation: next, sender: sender === me || mayWriteThere ? sender : "" });
  };
  const choose = (value: string) => {
    if (value !== OTHER) return change({ sender: value });
    askForSender((sender) => change({ sender }));
  };
  const room = conversation?.room;
  useEffect(() => room && quietly(Promise.all([loadInfo(room), loadMembers(room)])), [room]);
  return (
    <>
      <select
        name="sender"
        aria-label={t("Sender")}
        value={sender}
        onChange={({ currentTarget }) => choose(currentTarget.value)}
      >
        <option value="">{t("From anybody")}</option>
        <option value={me}>{t("From me")}</option>
        <Options choices={sendersIn(query, found)} />
        {!guest && (!conversation || (room && !hidesAddresses(conversation))) && (
          <option value={OTHER}>{t("Somebody else…")}</option>
        )}
      </select>
      <select
        name="scope"
        aria-label={t("Where")}
        value={conversation?.jid ?? "all"}
        onChange={({ currentTarget }) => place(currentTarget.value)}
      >
        {here && (
          <option value={here.jid}>{here.room ? t("In this room") : t("In this chat")}</option>
        )}
        <option value="all">{t("Everywhere")}</option>
        <Options choices={sorted(others.map(({ jid, title }) => [jid, title]))} />
      </select>
      <div class="period">
        <label>
          {t("First day")}
          <input
            name="first"
            type="date"
            value={firstDay}
            max={lastDay || "9999-12-31"}
            onChange={({ currentTarget }) => change({ firstDay: currentTarget.value })}
          />
        </label>
        <label>
          {t("Last day")}
          <input
            name="last"
            type="date"
            value={lastDay}
            min={firstDay}
            max="9999-12-31"
            onChange={({ currentTarget }) => change({ lastDay: currentTarget.value })}
          />
        </label>
      </div>
      <label class="with-file">
        <input
          name="file"
          type="checkbox"
          checked={hasFile}
          onChange={({ currentTarget }) => change({ hasFile: currentTarget.checked })}
        />
        {t("Has a file")}
      </label>
    </>
  );
}
