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
import { withoutMark } from "../model/format";
import { isGuestAddress } from "../model/jid";
import { me, quietly, report } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import { guest, withGuests } from "../state/guest";
import { hasProfile } from "../state/people";
import type { State } from "../state/presence";
import type { Room } from "../state/room";
import {
  type Affiliation,
  loadMembers,
  nameWithAddress,
  remove,
  setAffiliation,
  setRole,
} from "../state/room_admin";
import { openConversation } from "../state/view";
import { Avatar, ConversationAvatar, StateText, useWatchedState } from "./avatar";
import { showCard } from "./card";
import { confirm, type MenuItems, showMenu } from "./layers";
import { showAddPeople } from "./room_dialogs";
import { ListEnd, moveFocus } from "./widgets";

const ROWS = 40;
const COMPARED_MIN = 200; // members among whom namesakes are sought; each name is fetched
const RANKS = ["outcast", "none", "member", "admin", "owner"];

/** An absent member has no nickname. */
interface Member {
  jid?: string;
  nick?: string;
  affiliation: string;
  role?: string;
  state?: State;
  isRemoved?: boolean;
  isGuest?: boolean;
}

/** XEP-0045, 8.2, 8.4 and 9.6 */
function roleItems(room: Room, member: Member, name: string): MenuItems {
  const { jid, nick, role, affiliation } = member;
  const [rank, ownRank] = [
    RANKS.indexOf(affiliation),
    RANKS.indexOf(room.self?.affiliation ?? ""),
  ];
  if (
    !role ||
    !(nick ?? (room.hasDecisions && jid?.includes("@"))) ||
    room.self?.role !== "moderator" ||
    rank >= RANKS.indexOf("admin")
  )
    return [];
  const set = (next: Parameters<typeof setRole>[2]) => () =>
    report(setRole(room, member, next));
  return [
    role === "visitor" && { label: t("Allow to write"), icon: Mic, action: set("participant") },
    role === "participant" &&
      rank < ownRank && { label: t("Forbid to write"), icon: MicOff, action: set("visitor") },
    room.isAdmin &&
      !member.isGuest &&
      (role === "moderator"
        ? { label: t("Revoke the moderator role"), icon: ShieldOff, action: set("participant") }
        : { label: t("Make moderator"), icon: Shield, action: set("moderator") }),
    nick !== undefined &&
      rank <= ownRank && {
        label: t("Kick out"),
        icon: DoorOpen,
        isDanger: true,
        action: () =>
          confirm(
            t("Kick out"),
            t("{0} leaves the room, but can return.", name),
            t("Kick out"),
            (reason) => setRole(room, member, "none", reason),
            true,
          ),
      },
  ];
}

function affiliationItems(
  room: Room,
  { jid, affiliation, isRemoved, isGuest }: Member,
  name: string,
): MenuItems {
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
  const mayPromote = isOwner && !isRemoved && !isGuest && jid.includes("@");
  const removal = room.isPrivate
    ? t("{0} will no longer be a member. Only an owner or admin can undo that.", name)
    : t(
        "{0} will no longer be a member, but can still join this public room. A ban prevents that.",
        name,
      );
  return [
    affiliation !== "member" &&
      !isGuest && {
        label: isRemoved ? t("Add again") : t("Make member"),
        icon: User,
        action: set("member"),
      },
    mayPromote &&
      affiliation !== "admin" && { label: t("Make admin"), icon: Shield, action: set("admin") },
    mayPromote &&
      affiliation !== "owner" && { label: t("Make owner"), icon: Crown, action: set("owner") },
    affiliation !== "none" && {
      label: t("Remove from the room"),
      icon: UserMinus,
      isDanger: true,
      action: () =>
        confirm(t("Remove from the room"), removal, t("Remove"), () => remove(room, jid)),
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
  hasNamesake,
}: {
  room: Room;
  member: Member;
  isTabStop: boolean;
  hasNamesake: boolean;
}) {
  const { jid, nick, affiliation, role, isGuest } = member;
  const name = authorName(member);
  const fullName = jid ? nameWithAddress(jid) : name;
  const state = useWatchedState(affiliation === "outcast" ? undefined : jid) ?? member.state;
  const tag =
    { owner: t("Owner"), admin: t("Admin"), outcast: t("Banned") }[affiliation] ??
    (member.isRemoved ? t("Removed") : undefined) ??
    { moderator: t("Moderator"), visitor: t("Reads only") }[role ?? ""];
  const write = () =>
    openConversation(
      jid ? { jid, kind: "chat" } : { jid: `${room.jid}/${nick}`, kind: "private" },
    );
  const items: MenuItems = [
    hasProfile(jid) && {
      label: t("Show the profile"),
      icon: Contact,
      action: () => showCard(jid),
    },
    !guest && !isGuest && { label: t("Send a message"), icon: MessageSquare, action: write },
    "-",
    ...roleItems(room, member, fullName),
    "-",
    ...affiliationItems(room, member, fullName),
  ];
  const hasMenu = items.some((item) => typeof item === "object");
  const hasCard = jid === me && !guest;
  const menu = (anchor: HTMLElement) =>
    hasCard ? showCard(me) : hasMenu && showMenu(anchor, name, items);
  return (
    <li>
      <button
        class="row"
        data-jid={jid}
        tabIndex={isTabStop ? 0 : -1}
        aria-haspopup={hasCard ? "dialog" : hasMenu && "menu"}
        onClick={(event) => menu(event.currentTarget)}
      >
        <Avatar jid={jid} name={name} state={state} />
        <span class="lines">
          <strong>{isGuest ? withoutMark(name) : name}</strong>
          {hasNamesake && <small>{jid ?? nick}</small>}
          <StateText state={state} />
        </span>
        {isGuest && <span class="tag">{t("Guest")}</span>}
        {tag && <span class="tag">{tag}</span>}
      </button>
    </li>
  );
}

/** The role that somebody gets on entering. */
function roleOfAbsent(room: Room, jid: string, affiliation: string): string | undefined {
  if (affiliation === "outcast" || (affiliation === "none" && room.isPrivate)) return undefined;
  return room.roles.get(jid) ?? (affiliation === "member" ? "participant" : undefined);
}

/** Those who are present come first, each once however many devices they use. Admins also see whom a decision keeps out or quiet. */
function membersOf(room: Room): Member[] {
  const { occupants, members, roles, removed } = room;
  const present = new Map([...occupants.values()].map((one) => [one.jid ?? one.nick, one]));
  const absent = [...new Set([...members.keys(), ...removed, ...roles.keys()])]
    .filter((jid) => !present.has(jid))
    .map((jid) => {
      const affiliation = members.get(jid) ?? "none";
      const role = roleOfAbsent(room, jid, affiliation);
      return {
        jid,
        affiliation,
        role,
        isRemoved: removed.has(jid),
        isGuest: isGuestAddress(jid),
      };
    })
    .filter(({ affiliation, role, isRemoved }) => affiliation !== "none" || role || isRemoved);
  const byRank = (a: Member, b: Member) =>
    RANKS.indexOf(b.affiliation) - RANKS.indexOf(a.affiliation) ||
    (a.nick ?? "").localeCompare(b.nick ?? "");
  return [...[...present.values()].sort(byRank), ...absent.sort(byRank)];
}

export function RoomPanel({ conversation }: { conversation: Conversation }) {
  const room = conversation.room!;
  const { info } = room;
  const [limit, setLimit] = useState(ROWS);
  useEffect(
    () => quietly(loadMembers(room)),
    [room, room.self?.affiliation, room.hasDecisions, room.memberChanges, info],
  );
  const members = membersOf(room);
  const names = members.slice(0, Math.max(limit, COMPARED_MIN)).map(authorName);
  const count = members.filter(
    ({ nick, affiliation }) => nick ?? RANKS.indexOf(affiliation) >= RANKS.indexOf("member"),
  ).length;
  const { isPrivate } = room;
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
          {t("Members")} · {count}
        </h3>
        {room.mayInvite && (
          <button class="button small" onClick={() => showAddPeople(room)}>
            <UserPlus />
            {t("Add")}
          </button>
        )}
      </div>
      {room.mayInviteGuests && (
        <button class="row" onClick={() => withGuests((script) => script.showInvite(room))}>
          <span class="avatar medium square tint-0">
            <UserPlus />
          </span>
          {t("Invite a guest")}
        </button>
      )}
      <ul id="members" onKeyDown={(event) => moveFocus(event, ".row")}>
        {members.slice(0, limit).map((member, index) => (
          <MemberRow
            key={member.jid ?? member.nick}
            room={room}
            member={member}
            isTabStop={index === 0}
            hasNamesake={names.some((name, at) => at !== index && name === names[index])}
          />
        ))}
      </ul>
      {members.length > limit && <ListEnd key={limit} reached={() => setLimit(limit + ROWS)} />}
    </div>
  );
}
