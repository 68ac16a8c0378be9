// SPDX-License-Identifier: Apache-2.0
// Creating, finding and changing rooms.
import {
  AtSign,
  Globe,
  Lock,
  LogOut,
  MessageSquareText,
  Search,
  SearchX,
  Settings,
  Trash2,
  UserPlus,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { attribute, child, children, isTrue, textOf } from "../connection/xml";
import { t } from "../i18n";
import { me, quietly, report } from "../state/client";
import { type Conversation, conversations } from "../state/conversation";
import { createRoom, leaveRoom, openRoom, saveBookmark, whyStaying } from "../state/membership";
import { person } from "../state/people";
import { changeNick, loadInfo, type Room } from "../state/room";
import {
  configure,
  destroy,
  invite,
  readConfiguration,
  setAffiliation,
  setSubject,
} from "../state/room_admin";
import { toast } from "../state/store";
import { closeConversation, openConversation } from "../state/view";
import { findRooms, RoomLines } from "./finder";
import {
  confirm,
  Dialog,
  Field,
  FormDialog,
  type MenuItems,
  show,
  useClose,
  type Values,
} from "./layers";
import { pickedIn, Picker } from "./picker";
import { Empty, Loading, moveFocus, Problem, useRequest } from "./widgets";

const NAMES_IN_TITLE = 4;

function Visibility({ isPrivate }: { isPrivate: boolean }) {
  return (
    <fieldset class="cards">
      <legend>{t("Who can join")}</legend>
      <label>
        <input type="radio" name="visibility" value="private" defaultChecked={isPrivate} />
        <Lock />
        <span>
          {t("Private")}
          <small>{t("Only its members find it and read it.")}</small>
        </span>
      </label>
      <label>
        <input type="radio" name="visibility" value="public" defaultChecked={!isPrivate} />
        <Globe />
        <span>
          {t("Public")}
          <small>{t("Every colleague can find it and join.")}</small>
        </span>
      </label>
    </fieldset>
  );
}

/** With people, it turns a chat or a contact group into a group chat, which needs no name. */
export function showNewRoom(people: string[] = [], name = ""): void {
  const isGroupChat = people.length > 0;
  const submit = async (value: Values, data: FormData) => {
    const members = pickedIn(data);
    const names = [me, ...members]
      .map((jid) => person(jid).name || jid)
      .sort((a, b) => a.localeCompare(b));
    const title =
      value("name") ||
      names.slice(0, NAMES_IN_TITLE).join(", ") +
        (names.length > NAMES_IN_TITLE ? ` +${names.length - NAMES_IN_TITLE}` : "");
    const conversation = await createRoom({
      name: title,
      description: value("description"),
      isPrivate: value("visibility") !== "public",
      members,
    });
    setTimeout(() => openConversation(conversation)); // after the dialog has returned the focus
  };
  show(() =>
    isGroupChat ? (
      <FormDialog title={t("Start a group chat")} verb={t("Create")} submit={submit}>
        <Picker label={t("Members")} initial={people} isRequired />
        <Field
          label={t("Name (optional)")}
          name="name"
          value={name}
          maxLength={100}
          hint={t("It is a private room. Earlier messages of your chats stay private.")}
        />
      </FormDialog>
    ) : (
      <FormDialog title={t("Create a room")} verb={t("Create")} submit={submit}>
        <Field label={t("Name")} name="name" maxLength={100} required />
        <Field label={t("Description (optional)")} name="description" />
        <Visibility isPrivate />
        <Picker label={t("Members")} />
      </FormDialog>
    ),
  );
}

function BrowseRooms() {
  const close = useClose();
  const [text, setText] = useState("");
  const { data, problem } = useRequest(text, () => findRooms(text), text !== "");
  return (
    <Dialog title={t("Browse rooms")} look="tall">
      <div class="search-box">
        <Search />
        <input
          type="search"
          aria-label={t("Name or address")}
          placeholder={t("Name or address")}
          maxLength={100}
          onInput={(event) => setText(event.currentTarget.value.trim())}
        />
      </div>
      <div class="dialog-body">
        <Problem text={problem} />
        {!data && !problem && <Loading />}
        {data?.length === 0 && (
          <Empty icon={SearchX} title={t("Nothing was found.")}>
            <button
              class="button"
              onClick={() => {
                close();
                showNewRoom();
              }}
            >
              {t("Create a room")}
            </button>
          </Empty>
        )}
        <ul onKeyDown={(event) => moveFocus(event, ".row")}>
          {data?.map((room) => (
            <li key={room.jid}>
              <button
                class="row"
                data-jid={room.jid}
                onClick={() => {
                  close();
                  report(openRoom(room.jid));
                }}
              >
                <RoomLines room={room} />
                <span class="button small">
                  {conversations.get(room.jid)?.isListed ? t("Open") : t("Join")}
                </span>
              </button>
            </li>
          ))}
        </ul>
      </div>
    </Dialog>
  );
}

export function showBrowseRooms(): void {
  show(() => <BrowseRooms />);
}

export function mayInvite(room: Room): boolean {
  return room.phase === "in" && room.self?.role !== "visitor";
}

export function showAddPeople(room: Room): void {
  const submit = (data: FormData) =>
    invite(room, pickedIn(data)).then(
      () => room.isAdmin || toast(t("The invitations were sent.")),
    );
  show(() => (
    <FormDialog title={t("Add people")} verb={t("Add")} submit={(_, data) => submit(data)}>
      <Picker label={t("Name or address")} isRequired />
    </FormDialog>
  ));
}

/** A field of the room's configuration form (XEP-0004). */
function Option({ field }: { field: Element }) {
  const [name = "", type = ""] = ["var", "type"].map((key) => attribute(field, key));
  const known: Record<string, string | undefined> = {
    persistentroom: t("Keep the room when it is empty"),
    moderatedroom: t("Only members can write"),
    changesubject: t("Everybody can change the topic"),
    allowinvites: t("Members can add people"),
    enablearchiving: t("Keep the messages"),
    passwordprotectedroom: t("Ask for a password"),
    roomsecret: t("Password"),
    maxusers: t("Most people at a time"),
    whois: t("Who sees real addresses"),
    allowpm: t("Who can send private messages"),
    lang: t("Language"),
    "{urn:presenced:muc:0}limit_mentions": t("Only moderators can mention everybody or a team"),
    presencebroadcast: t("Whose presence is shown"),
  };
  const label =
    known[name.replace("muc#roomconfig_", "")] ?? (attribute(field, "label") || name);
  const values = children(field, "value").map((value) => value.textContent);
  if (type === "boolean")
    return (
      <label class="choice">
        <input type="checkbox" name={name} value="1" defaultChecked={isTrue(values[0])} />
        {label}
      </label>
    );
  if (type.endsWith("-multi") && type !== "list-multi")
    return (
      <label class="field">
        {label}
        <textarea name={name} defaultValue={values.join("\n")} />
      </label>
    );
  if (!child(field, "option")) return <Field label={label} name={name} value={values[0]} />;
  const options = children(field, "option").map(
    (option) =>
      [textOf(option, "value"), attribute(option, "label") || textOf(option, "value")] as const,
  );
  if (type === "list-multi") {
    return (
      <fieldset>
        <legend>{label}</legend>
        {options.map(([value, text]) => (
          <label class="choice">
            <input
              type="checkbox"
              name={name}
              value={value}
              defaultChecked={values.includes(value)}
            />
            {text}
          </label>
        ))}
      </fieldset>
    );
  }
  return (
    <label class="field">
      {label}
      <select name={name}>
        {options.map(([value, text]) => (
          <option value={value} {...{ defaultSelected: values.includes(value) }}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** The panel of members shows the lists of owners and admins. */
const SHOWN_ELSEWHERE =
  /^(FORM_TYPE|muc#roomconfig_(roomname|roomdesc|membersonly|publicroom|roomadmins|roomowners|enablelogging))$/;

function RoomSettings({ room, fields }: { room: Room; fields: Element[] }) {
  const valueOf = (name: string) =>
    textOf(
      fields.find((field) => attribute(field, "var") === `muc#roomconfig_${name}`),
      "value",
    );
  const others = fields.filter(
    (field) =>
      attribute(field, "var") &&
      !SHOWN_ELSEWHERE.test(attribute(field, "var")) &&
      !["hidden", "fixed"].includes(attribute(field, "type")),
  );
  const wasPrivate = isTrue(valueOf("membersonly"));
  const [isChanged, setChanged] = useState(false);
  const submit = async (value: Values, data: FormData) => {
    const isPrivate = value("visibility") === "private";
    const changes: Record<string, string | string[]> = {
      "muc#roomconfig_roomname": value("name"),
      "muc#roomconfig_roomdesc": value("description"),
    };
    if (isPrivate !== wasPrivate)
      Object.assign(changes, {
        "muc#roomconfig_membersonly": isPrivate ? "1" : "0",
        "muc#roomconfig_publicroom": isPrivate ? "0" : "1",
      });
    for (const field of others) {
      const [name = "", type = ""] = ["var", "type"].map((key) => attribute(field, key));
      changes[name] =
        type === "boolean"
          ? value(name) || "0"
          : (data.getAll(name) as string[]).flatMap((text) => text.split(/\r?\n/));
    }
    const guests = [...room.occupants.values()].flatMap(({ jid, affiliation }) =>
      jid && affiliation === "none" ? [jid] : [],
    );
    if (isPrivate && !wasPrivate && guests.length > 0)
      await setAffiliation(room, [...new Set(guests)], "member");
    await configure(room, changes);
    quietly(loadInfo(room));
  };
  return (
    <FormDialog title={t("Room settings")} verb={t("Save")} submit={submit}>
      <Field label={t("Name")} name="name" value={valueOf("roomname")} maxLength={100} />
      <Field
        label={t("Description (optional)")}
        name="description"
        value={valueOf("roomdesc")}
        maxLength={1000}
      />
      <div
        onChange={(event) =>
          setChanged(((event.target as HTMLInputElement).value === "private") !== wasPrivate)
        }
      >
        <Visibility isPrivate={wasPrivate} />
      </div>
      {isChanged && (
        <p class="warning" role="alert">
          {wasPrivate
            ? t("Every colleague will also be able to read the earlier messages.")
            : t(
                "Those who are in the room now become members. Others who had joined lose access.",
              )}
        </p>
      )}
      <details>
        <summary>{t("More options")}</summary>
        {others.map((field) => (
          <Option field={field} />
        ))}
      </details>
    </FormDialog>
  );
}

export function roomMenu(conversation: Conversation): MenuItems {
  const { title, isTeam, isListed } = conversation;
  const room = conversation.room!;
  const isIn = room.phase === "in";
  const isOwner = room.self?.affiliation === "owner";
  const topic = () => (
    <FormDialog
      title={t("Change the topic")}
      verb={t("Save")}
      submit={(value) => setSubject(room, value("topic"))}
    >
      <Field label={t("Topic")} name="topic" value={room.subject} maxLength={500} />
    </FormDialog>
  );
  const nick = () => (
    <FormDialog
      title={t("Change my nickname")}
      verb={t("Save")}
      submit={(value) => changeNick(room, value("nick")).then(() => saveBookmark(conversation))}
    >
      <Field label={t("Nickname")} name="nick" value={room.nick} maxLength={100} required />
    </FormDialog>
  );
  const settings = () =>
    report(
      readConfiguration(room).then((fields) =>
        show(() => <RoomSettings room={room} fields={fields} />),
      ),
    );
  const leaveText = room.info?.features.has("muc_membersonly")
    ? t("To return to {0}, somebody must add you again.", title)
    : t("You can join {0} again at any time.", title);
  const ownerText =
    conversation.affiliation === "owner"
      ? t(
          "If you are its only owner, the earliest admin, or member of a private room, takes over.",
        )
      : "";
  return [
    mayInvite(room) && {
      label: t("Add people"),
      icon: UserPlus,
      action: () => showAddPeople(room),
    },
    isIn && {
      label: t("Change the topic"),
      icon: MessageSquareText,
      action: () => show(topic),
    },
    isIn &&
      !room.info?.features.has("muc_nonanonymous") && {
        label: t("Change my nickname"),
        icon: AtSign,
        action: () => show(nick),
      },
    isOwner && { label: t("Room settings"), icon: Settings, action: settings },
    "-",
    isListed && {
      label: t("Leave the room"),
      icon: LogOut,
      isDanger: true,
      action: () =>
        isTeam
          ? toast(whyStaying(conversation))
          : confirm(t("Leave the room"), `${leaveText} ${ownerText}`, t("Leave"), () =>
              leaveRoom(conversation),
            ),
    },
    isOwner && {
      label: t("Delete the room"),
      icon: Trash2,
      isDanger: true,
      action: () =>
        confirm(
          t("Delete the room"),
          t("{0} and all its messages are deleted for everybody.", title),
          t("Delete"),
          (reason) => destroy(room, reason).then(closeConversation),
          true,
        ),
    },
  ];
}
