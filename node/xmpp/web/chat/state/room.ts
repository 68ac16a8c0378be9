// SPDX-License-Identifier: Apache-2.0
// This session's place in each room (XEP-0045): joining, the occupants and the subject.
import { site } from "../connection/site";
import {
  attribute,
  child,
  children,
  formValue,
  isTrue,
  NS,
  stx,
  textOf,
} from "../connection/xml";
import { t } from "../i18n";
import { bare, domainOf, localOf, resourceOf } from "../model/jid";
import { explain, iq, me, NoAnswer, send, StanzaError } from "./client";
import { guest } from "./guest";
import { noteNick } from "./people";
import { INBOX, ownPayload, readState, type State } from "./presence";
import { changed } from "./store";

export const SERVICE = `conference.${site.domain}`;
const JOIN_MS = 40_000;
const FOREIGN_HISTORY = "50"; // messages; another server may have no archive

export interface Occupant {
  nick: string;
  /** Only if the room shows addresses. */
  jid?: string;
  affiliation: string;
  role: string;
  isGuest: boolean;
  state: State;
}

export interface RoomInfo {
  name: string;
  description: string;
  photo: string;
  isSubjectFree: boolean;
  /** False if only admins add people to a private room. */
  isInviteFree: boolean;
  features: Set<string>;
}

export class Room {
  phase: "out" | "joining" | "in" = "out";
  /** Whether the room has sent its subject since the join. */
  hasSubject = false;
  /** Why the user is out, for the user; and the error's condition. */
  problem = "";
  condition = "";
  nick = "";
  /** The nickname by which the server finds mentions, if its list has the room. */
  listedNick = "";
  /** Whether every occupant may mention everybody or a team. */
  hasFreeMentions = false;
  /** The teams whose members belong to it. */
  teams: string[] = [];
  /** The stanza IDs of the pinned messages, newest first. */
  pins: string[] = [];
  /** It was deleted or has left the user's list, so the page joins again if the list has it. */
  isGone = false;
  password = "";
  subject = "";
  ownOccupantId = "";
  info?: RoomInfo;
  readonly occupants = new Map<string, Occupant>();
  /** Real addresses by occupant ID. */
  readonly addresses = new Map<string, string>();
  /** Affiliations by bare JID, when they were last read. */
  members = new Map<string, string>();
  /** The roles that moderators have given to people, also to absent ones. */
  roles = new Map<string, string>();
  /** Those whom only an admin can add again. Only admins know them. */
  removed = new Set<string>();
  /** Counts the signs that these three are out of date. */
  memberChanges = 0;
  joining?: Promise<boolean>;
  settle?: (presence?: Element) => void;

  constructor(readonly jid: string) {}

  /** Whether it is at this cluster or a peer, and so has this server's guarantees. */
  get isLocal(): boolean {
    return domainOf(this.jid) === SERVICE;
  }

  get mentionNick(): string {
    return this.listedNick || this.nick || `@${localOf(me)}`;
  }

  get self(): Occupant | undefined {
    return this.occupants.get(this.nick);
  }

  /** Whether roles and removals last, and can be set for those who are absent. */
  get hasDecisions(): boolean {
    return this.info?.features.has(NS.mucExtension) === true;
  }

  get isPrivate(): boolean {
    return this.info?.features.has("muc_membersonly") === true;
  }

  /** Also the right to pin messages. */
  get mayChangeTopic(): boolean {
    const role = this.self?.role;
    return role === "moderator" || (role === "participant" && !!this.info?.isSubjectFree);
  }

  get mayInvite(): boolean {
    if (this.isAdmin || guest) return !guest;
    const isAllowed = !!this.info && (!this.isPrivate || this.info.isInviteFree);
    return isAllowed && !!this.self && this.self.role !== "visitor";
  }

  get hasGuests(): boolean {
    return this.info?.features.has(`${NS.guest}#present`) === true;
  }

  get mayInviteGuests(): boolean {
    return this.info?.features.has(`${NS.guest}#invite`) === true;
  }

  get isAdmin(): boolean {
    return ["admin", "owner"].includes(this.self?.affiliation ?? "");
  }
}

export const rooms = new Map<string, Room>();

export function roomOf(jid: string): Room {
  if (!rooms.has(jid)) rooms.set(jid, new Room(jid));
  return rooms.get(jid)!;
}

/** XEP-0421. A room removes forged ones only in this namespace. */
export function occupantIdOf(stanza: Element): string {
  return attribute(children(stanza, "occupant-id", NS.occupantId).at(-1), "id");
}

export function statusCodes(stanza: Element): string[] {
  return children(child(stanza, "x", NS.mucUser), "status").map((status) =>
    attribute(status, "code"),
  );
}

export async function readInfo(jid: string): Promise<RoomInfo> {
  const query = child(await iq("get", jid, stx`<query xmlns="${NS.discoInfo}"/>`), "query");
  const details = child(query, "x", NS.data);
  return {
    name: attribute(child(query, "identity"), "name"),
    description: formValue(details, "muc#roominfo_description"),
    photo: formValue(details, "muc#roominfo_avatarhash"),
    isSubjectFree: isTrue(formValue(details, "muc#roominfo_subjectmod")),
    isInviteFree: isTrue(formValue(details, "muc#roomconfig_allowinvites") || "1"),
    features: new Set(children(query, "feature").map((feature) => attribute(feature, "var"))),
  };
}

export async function loadInfo(room: Room): Promise<void> {
  room.info = await readInfo(room.jid);
  changed();
}

function explainRefusal(error: unknown): string {
  const known: Record<string, string | undefined> = {
    "not-authorized": t("This room needs a password."),
    "registration-required": t("Only members can enter this room."),
    forbidden: t("You are banned from this room."),
    "item-not-found": t("This room does not exist, or you are not a member."),
    gone: t("This room does not exist any more."),
    "service-unavailable": t("This room is full."),
    conflict: t("Somebody else has that name in this room."),
    "not-allowed": t("You are not allowed to create rooms."),
  };
  return (error instanceof StanzaError && known[error.condition]) || explain(error);
}

/** Returns whether the room was created. */
function enter(room: Room, nick: string, mayCreate: boolean): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => room.settle?.(), JOIN_MS);
    room.settle = (presence) => {
      clearTimeout(timer);
      room.settle = undefined;
      if (presence && !presence.hasAttribute("type"))
        resolve(statusCodes(presence).includes("201"));
      else reject(presence ? new StanzaError(presence) : new NoAnswer());
    };
    room.nick = nick;
    send(
      stx`<presence xmlns="jabber:client" to="${room.jid}/${nick}">${ownPayload(false)}<x xmlns="${NS.muc}"><history maxstanzas="${room.isLocal ? "0" : FOREIGN_HISTORY}"/>${
        room.password && stx`<password>${room.password}</password>`
      }${mayCreate ? "" : stx`<existing xmlns="${INBOX}"/>`}</x></presence>`,
    );
  });
}

async function tryNicks(room: Room, nick: string, mayCreate: boolean): Promise<boolean> {
  try {
    const isCreated = await enter(room, nick, mayCreate).catch((error: unknown) => {
      if (
        !(error instanceof StanzaError) ||
        !["conflict", "jid-malformed"].includes(error.condition)
      )
        throw error;
      return enter(
        room,
        error.condition === "conflict" ? `${nick} (${localOf(me)})` : localOf(me),
        mayCreate,
      );
    });
    if (isCreated && !mayCreate) {
      // Another server does not know <existing/>. The new room is still locked, and ends now.
      exit(room);
      Object.assign(room, {
        problem: t("This room does not exist any more."),
        condition: "item-not-found",
      });
    }
    return isCreated;
  } catch (error) {
    const isTemporary = !(error instanceof StanzaError) || error.isTemporary;
    Object.assign(room, {
      phase: "out",
      problem: explainRefusal(error),
      condition: isTemporary ? "wait" : error.condition,
    });
    return false;
  } finally {
    changed();
  }
}

/** Resolves with whether the room was created; `phase` and `problem` have the outcome. */
export function join(room: Room, nick: string, mayCreate = false): Promise<boolean> {
  if (room.phase !== "out") return room.joining!;
  Object.assign(room, { phase: "joining", hasSubject: false, problem: "", condition: "" });
  changed();
  return (room.joining = tryNicks(room, nick, mayCreate));
}

export function exit(room: Room): void {
  if (room.phase !== "out")
    send(
      stx`<presence xmlns="jabber:client" to="${room.jid}/${room.nick}" type="unavailable"/>`,
    );
  room.phase = "out";
  room.occupants.clear();
}

export function changeNick(room: Room, nick: string): Promise<void> {
  return new Promise((resolve, reject) => {
    room.settle = (presence) => {
      room.settle = undefined;
      if (presence && !presence.hasAttribute("type")) resolve();
      else reject(presence ? new StanzaError(presence) : new NoAnswer());
    };
    send(
      stx`<presence xmlns="jabber:client" to="${room.jid}/${nick}">${ownPayload(false)}</presence>`,
    );
  });
}

export function sendStatusToRooms(): void {
  for (const { jid, nick, phase } of rooms.values())
    if (phase === "in")
      send(
        stx`<presence xmlns="jabber:client" to="${jid}/${nick}">${ownPayload(false)}</presence>`,
      );
}

/** For a new session. */
export function forgetOccupancy(): void {
  for (const room of rooms.values()) {
    room.settle?.();
    room.phase = "out";
    room.occupants.clear();
  }
}

function removed(room: Room, presence: Element): void {
  const x = child(presence, "x", NS.mucUser);
  const codes = statusCodes(presence);
  const reason = textOf(child(x, "destroy") ?? child(x, "item"), "reason");
  const isFault = codes.includes("332") || codes.includes("333");
  const cause = child(x, "destroy")
    ? t("This room was deleted.")
    : codes.includes("301")
      ? t("You are banned from this room.")
      : t("You were removed from this room.");
  Object.assign(room, {
    phase: "out",
    problem: isFault ? t("The room cannot be reached.") : `${cause} ${reason}`.trim(),
    condition: isFault ? "wait" : "removed",
    isGone: child(x, "destroy") !== undefined || codes.includes("321"),
  });
  room.occupants.clear();
}

/** Whether a presence shows another role or affiliation than the page knows. */
function changesRights({ occupants, members }: Room, nick: string, item?: Element): boolean {
  const former = occupants.get(nick);
  const known = former?.affiliation ?? members.get(bare(attribute(item, "jid"))) ?? "none";
  const hasNewRole = !!former && ![former.role, "none"].includes(attribute(item, "role"));
  return hasNewRole || attribute(item, "affiliation") !== known;
}

/** Returns whether the room has removed the user. */
export function receiveOccupant(room: Room, presence: Element): boolean {
  const type = attribute(presence, "type");
  const nick = resourceOf(attribute(presence, "from"));
  const item = child(child(presence, "x", NS.mucUser), "item");
  const codes = statusCodes(presence);
  const isOwn =
    codes.includes("110") && (nick === room.nick || room.settle !== undefined || !room.self);
  if (type === "error") room.settle?.(presence);
  if (type === "error" || room.phase === "out" || !nick) return false;
  changed();
  if (changesRights(room, nick, item)) room.memberChanges++;
  if (type === "unavailable") {
    room.occupants.delete(nick);
    const isRemoved = isOwn && room.phase === "in" && !codes.includes("303");
    if (isRemoved) removed(room, presence);
    return isRemoved;
  }
  const jid = isOwn ? me : bare(attribute(item, "jid")) || undefined;
  const occupantId = occupantIdOf(presence);
  room.occupants.set(nick, {
    nick,
    jid,
    affiliation: attribute(item, "affiliation"),
    role: attribute(item, "role"),
    isGuest: children(child(presence, "hats")).some(
      (hat) => attribute(hat, "uri") === NS.guest,
    ),
    state: readState(presence),
  });
  noteNick(jid, nick);
  if (jid && occupantId) room.addresses.set(occupantId, jid);
  if (isOwn) {
    Object.assign(room, { phase: "in", nick, ownOccupantId: occupantId });
    room.settle?.(presence);
  }
  return false;
}
