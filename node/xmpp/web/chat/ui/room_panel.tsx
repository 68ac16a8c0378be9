// SPDX-License-Identifier: Apache-2.0
// A room's details and members, with what moderators can do to them.
import {
  Ban,
  Contact,
  Crown,
  DoorOpen,
  Globe,
  Lock,
  MessageSquare,
  Mic,
  MicOff,
  Shield,
  ShieldOff,
  User,
  UserMinus,
  UserPlus,
} from "lucide-preact";
import { useEffect, useState } from "preact/hooks";
import { t } from "../i18n";
import { me, quietly, report } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import type { State } from "../state/presence";
import type { Room } from "../state/room";
import { type Affiliation, loadMembers, setAffiliation, setRole } from "../state/room_admin";
import { openConversation } from "../state/view";
import { Avatar, ConversationAvatar, StateText, useWatchedState } from "./avatar";
import { showCard } from "./card";
import { confirm, type MenuItems, showMenu } from "./layers";
import { mayInvite, showAddPeople } from "./room_dialogs";
import { ListEnd, moveFocus } from "./widgets";

const ROWS = 40;
const RANKS = ["outcast", "none", "member", "admin", "owner"];

/** An absent member has no nickname and no role. */
interface Member {
  jid?: string;
  nick?: string;
  affiliation: string;
  role?: string;
  state?: State;
}

function roleItems(room: Room, { nick, role, affiliation }: Member, name: string): MenuItems {
  if (
    !nick ||
    room.self?.role !== "moderator" ||
    RANKS.indexOf(affiliation) >= RANKS.indexOf("admin")
  )
    return [];
  const set = (next: Parameters<typeof setRole>[2]) => () => report(setRole(room, nick, next));
  return [
    role === "visitor" && { label: t("Allow to write"), icon: Mic, action: set("participant") },
    role === "participant" && {
      label: t("Forbid to write"),
      icon: MicOff,
      action: set("visitor"),
    },
    room.isAdmin &&
      (role === "moderator"
        ? { label: t("Revoke the moderator role"), icon: ShieldOff, action: set("participant") }
        : { label: t("Make moderator"), icon: Shield, action: set("moderator") }),
    {
      label: t("Kick out"),
      icon: DoorOpen,
      isDanger: true,
      action: () =>
        confirm(
          t("Kick out"),
          t("{0} leaves the room, but can return.", name),
          t("Kick out"),
          (reason) => setRole(room, nick, "none", reason),
          true,
        ),
    },
  ];
}

function affiliationItems(room: Room, { jid, affiliation }: Member, name: string): MenuItems {
  const isOwner = room.self?.affiliation === "owner";
  if (
    !jid ||
    !room.isAdmin ||
    (!isOwner && RANKS.indexOf(affiliation) >= RANKS.indexOf("admin"))
  )
    return [];
  const set = (next: Affiliation) => () => report(setAffiliation(room, [jid], next));
  if (affiliation === "outcast")
    return [{ label: t("Lift the ban"), icon: Ban, action: set("none") }];
  return [
    affiliation !== "member" && { label: t("Make member"), icon: User, action: set("member") },
    isOwner &&
      affiliation !== "admin" && { label: t("Make admin"), icon: Shield, action: set("admin") },
    isOwner &&
      affiliation !== "owner" && { label: t("Make owner"), icon: Crown, action: set("owner") },
    affiliation !== "none" && {
      label: t("Remove from the room"),
      icon: UserMinus,
      isDanger: true,
      action: () =>
        confirm(
          t("Remove from the room"),
          t("{0} will no longer be a member.", name),
          t("Remove"),
          () => setAffiliation(room, [jid], "none"),
        ),
    },
    {
      label: t("Ban"),
      icon: Ban,
      isDanger: true,
      action: () =>
        confirm(
          t("Ban"),
          t("{0} leaves the room, and cannot return.", name),
          t("Ban"),
          (reason) => setAffiliation(room, [jid], "outcast", reason),
          true,
        ),
    },
  ];
}

function MemberRow({
  room,
  member,
  isTabStop,
}: {
  room: Room;
  member: Member;
  isTabStop: boolean;
}) {
  const { jid, nick, affiliation, role } = member;
  const name = authorName(member);
  const state = useWatchedState(affiliation === "outcast" ? undefined : jid) ?? member.state;
  const tag =
    { owner: t("Owner"), admin: t("Admin"), outcast: t("Banned") }[affiliation] ??
    { moderator: t("Moderator"), visitor: t("Reads only") }[role ?? ""];
  const write = () =>
    openConversation(
      jid ? { jid, kind: "chat" } : { jid: `${room.jid}/${nick}`, kind: "private" },
    );
  const menu = (anchor: HTMLElement) =>
    jid === me
      ? showCard(me)
      : showMenu(anchor, name, [
          jid !== undefined && {
            label: t("Show the profile"),
            icon: Contact,
            action: () => showCard(jid),
          },
          { label: t("Send a message"), icon: MessageSquare, action: write },
          "-",
          ...roleItems(room, member, name),
          "-",
          ...affiliationItems(room, member, name),
        ]);
  return (
    <li>
      <button
        class="row"
        data-jid={jid}
        tabIndex={isTabStop ? 0 : -1}
        aria-haspopup={jid === me ? "dialog" : "menu"}
        onClick={(event) => menu(event.currentTarget)}
      >
        <Avatar jid={jid} name={name} state={state} />
        <span class="lines">
          <strong>{name}</strong>
          <StateText state={state} />
        </span>
        {tag && <span class="tag">{tag}</span>}
      </button>
    </li>
  );
}

/** Those who are present come first, each once however many devices they use. */
function membersOf({ occupants, members }: Room): Member[] {
  const present = new Map([...occupants.values()].map((one) => [one.jid ?? one.nick, one]));
  const absent = [...members]
    .filter(([jid]) => !present.has(jid))
    .map(([jid, affiliation]) => ({ jid, affiliation }));
  const byRank = (a: Member, b: Member) =>
    RANKS.indexOf(b.affiliation) - RANKS.indexOf(a.affiliation) ||
    (a.nick ?? "").localeCompare(b.nick ?? "");
  return [...[...present.values()].sort(byRank), ...absent.sort(byRank)];
}

export function RoomPanel({ conversation }: { conversation: Conversation }) {
  const room = conversation.room!;
  const { info } = room;
  const [limit, setLimit] = useState(ROWS);
  useEffect(() => quietly(loadMembers(room)), [room.self?.affiliation]);
  const members = membersOf(room);
  const isPrivate = info?.features.has("muc_membersonly");
  return (
    <div class="scroller">
      <div class="card">
        <ConversationAvatar conversation={conversation} size="huge" />
        <h3>{conversation.title}</h3>
        {info && (
          <p class="state-line">
            {isPrivate ? <Lock /> : <Globe />}
            {isPrivate ? t("Private room") : t("Public room")}
          </p>
        )}
        {info?.description && <p>{info.description}</p>}
        {room.subject && (
          <p>
            {t("Topic")}: {room.subject}
          </p>
        )}
        {info?.features.has("muc_temporary") && (
          <p>{t("This room and its messages are deleted when the last person leaves.")}</p>
        )}
        <small>{room.jid}</small>
      </div>
      <div class="group">
        <h3 class="caption">
          {t("Members")} ·{" "}
          {members.filter(({ affiliation }) => affiliation !== "outcast").length}
        </h3>
        {mayInvite(room) && (
          <button class="button small" onClick={() => showAddPeople(room)}>
            <UserPlus />
            {t("Add")}
          </button>
        )}
      </div>
      <ul id="members" onKeyDown={(event) => moveFocus(event, ".row")}>
        {members.slice(0, limit).map((member, index) => (
          <MemberRow
            key={member.jid ?? member.nick}
            room={room}
            member={member}
            isTabStop={index === 0}
          />
        ))}
      </ul>
      {members.length > limit && <ListEnd key={limit} reached={() => setLimit(limit + ROWS)} />}
    </div>
  );
}
