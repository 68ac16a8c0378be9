// SPDX-License-Identifier: Apache-2.0
// Creating, finding and changing rooms.
import {
  AtSign,
  LogOut,
  MessageSquareText,
  Search,
  SearchX,
  Settings,
  Trash2,
  UserPlus,
  Users,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { Refused } from "../connection/account";
import { site } from "../connection/site";
import { t } from "../i18n";
import { me, report } from "../state/client";
import { type Conversation, conversations } from "../state/conversation";
import { guest, withGuests } from "../state/guest";
import { createRoom, leaveRoom, openRoom, saveBookmark, whyStaying } from "../state/membership";
import { person } from "../state/people";
import { changeNick, type Room } from "../state/room";
import {
  destroy,
  invite,
  nameWithAddress,
  readConfiguration,
  type Refusal,
  rejectRefusals,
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
import { RoomSettings, Visibility } from "./room_settings";
import { Empty, Loading, moveFocus, Problem, useRequest } from "./widgets";

const NAMES_IN_TITLE = 4;

/** With people, it turns a chat or a contact group into a group chat, which needs no name. */
export function showNewRoom(people: string[] = [], name = ""): void {
  const isGroupChat = people.length > 0;
  const submit = async (value: Values, data: FormData) => {
    const members = pickedIn(data);
    if (!isGroupChat && !value("name")) throw new Refused(t("Give the room a name."));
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

/** Only after this question does an admin undo a removal or a ban. */
function askToReadmit(room: Room, refusals: Refusal[]): void {
  const jids = refusals.map(({ jid }) => jid);
  const facts = refusals.map(({ jid, isBanned }) =>
    isBanned
      ? t("{0} is banned from this room.", nameWithAddress(jid))
      : t("{0} was removed from this room.", nameWithAddress(jid)),
  );
  const text = `${facts.join(" ")} ${t("Adding undoes that, and gives access to the earlier messages.")}`;
  confirm(t("Add again"), text, t("Add again"), async () => {
    await setAffiliation(room, jids, "member");
    rejectRefusals(await invite(room, jids));
  });
}

export function showAddPeople(room: Room): void {
  const submit = async (data: FormData) => {
    const refusals = await invite(room, pickedIn(data));
    const undoable = refusals.filter((one) => room.isAdmin && (one.isBanned || one.wasRemoved));
    rejectRefusals(refusals.filter((one) => !undoable.includes(one)));
    if (undoable.length > 0)
      setTimeout(() => askToReadmit(room, undoable)); // after this dialog has closed
    else if (room.isAdmin || room.isPrivate) toast(t("They are members now."));
    else toast(t("The invitation is in your chat with each of them."));
  };
  show(() => (
    <FormDialog title={t("Add people")} verb={t("Add")} submit={(_, data) => submit(data)}>
      <Picker label={t("Name or address")} isRequired />
    </FormDialog>
  ));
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
  const leaveText = room.isPrivate
    ? t("To return to {0}, somebody must add you again.", title)
    : t("You can join {0} again at any time.", title);
  const ownerText =
    conversation.affiliation === "owner"
      ? t(
          "If you are its only owner, the earliest admin, or member of a private room, takes over.",
        )
      : "";
  return [
    room.mayInvite && {
      label: t("Add people"),
      icon: UserPlus,
      action: () => showAddPeople(room),
    },
    room.mayInviteGuests && {
      label: t("Invite a guest"),
      icon: UserPlus,
      action: () => withGuests((script) => script.showInvite(room)),
    },
    room.isAdmin &&
      (room.hasGuests || (site.hasGuests && room.isLocal && room.isPrivate)) && {
        label: t("Guests"),
        icon: Users,
        action: () => withGuests((script) => script.showGuests(room)),
      },
    room.mayChangeTopic && {
      label: t("Change the topic"),
      icon: MessageSquareText,
      action: () => show(topic),
    },
    isIn &&
      !guest &&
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
