// SPDX-License-Identifier: Apache-2.0
// What moderators, admins and owners do in a room (XEP-0045, 8 to 10; XEP-0425).
import { Refused } from "../connection/account";
import { attribute, child, children, form, NS, type Stanza, stx } from "../connection/xml";
import { t } from "../i18n";
import { bare } from "../model/jid";
import { explain, hasCondition, iq, newId, NoAnswer, send, StanzaError } from "./client";
import { conversationOf } from "./conversation";
import { guest } from "./guest";
import { sendInvitation } from "./outbox";
import { nameOf, noteNick } from "./people";
import { loadInfo, type Room } from "./room";
import { changed } from "./store";

const ANSWER_MS = 30_000;

/** By room and ID. */
const posted = new Map<string, (error?: Error) => void>();

export type Affiliation = "owner" | "admin" | "member" | "outcast" | "none";

function administer({ jid }: Room, items: Stanza[]): Promise<unknown> {
  return iq("set", jid, stx`<query xmlns="${NS.mucAdmin}">${items}</query>`);
}

function because(reason: string): Stanza | "" {
  return reason && stx`<reason>${reason}</reason>`;
}

/** Of an occupant by its nickname, or of anybody by address if the room has decisions. */
export async function setRole(
  room: Room,
  { jid, nick }: { jid?: string; nick?: string },
  role: "moderator" | "participant" | "visitor" | "none",
  reason = "",
): Promise<void> {
  await administer(room, [
    nick && !(jid && room.hasDecisions && role !== "none")
      ? stx`<item nick="${nick}" role="${role}">${because(reason)}</item>`
      : stx`<item jid="${jid!}" role="${role}">${because(reason)}</item>`,
  ]);
}

export async function setAffiliation(
  room: Room,
  jids: string[],
  affiliation: Affiliation,
  reason = "",
): Promise<void> {
  await administer(
    room,
    jids.map(
      (jid) => stx`<item jid="${jid}" affiliation="${affiliation}">${because(reason)}</item>`,
    ),
  );
  await loadMembers(room);
}

/** For an admin or owner who is also in a team of the room, the first request only ends that rank. */
export async function remove(room: Room, jid: string): Promise<void> {
  await setAffiliation(room, [jid], "none");
  if (room.members.has(jid)) await setAffiliation(room, [jid], "none");
  if (room.members.has(jid))
    throw new Refused(t("This person is a member through a team, and stays."));
}

/** Empty if the user may not read it. */
async function readList({ jid }: Room, affiliation: Affiliation): Promise<Element[]> {
  const query = stx`<query xmlns="${NS.mucAdmin}"><item affiliation="${affiliation}"/></query>`;
  try {
    return children(child(await iq("get", jid, query), "query"), "item");
  } catch (error) {
    if (hasCondition(error, "forbidden", "not-allowed", "item-not-found")) return [];
    throw error;
  }
}

export async function loadMembers(room: Room): Promise<void> {
  if (guest) return;
  const kinds: Affiliation[] = ["owner", "admin", "member"];
  if (room.isAdmin) kinds.push("outcast");
  if (room.isAdmin && room.hasDecisions) kinds.push("none");
  const items = (await Promise.all(kinds.map((kind) => readList(room, kind)))).flat();
  const jidOf = (item: Element) => bare(attribute(item, "jid"));
  const column = (name: string) =>
    new Map(
      items
        .map((item) => [jidOf(item), attribute(item, name)] as const)
        .filter(([, value]) => value && value !== "none"),
    );
  for (const [jid, nick] of column("nick")) noteNick(jid, nick);
  room.members = column("affiliation");
  room.roles = column("role");
  room.removed = new Set(
    items.filter((item) => child(item, "removed", NS.mucExtension)).map(jidOf),
  );
  changed();
}

/** Returns whether the message is the error for one that post() waits for. */
export function receivePosted(message: Element): boolean {
  const settle = posted.get(`${bare(attribute(message, "from"))} ${attribute(message, "id")}`);
  const isError = attribute(message, "type") === "error";
  settle?.(isError ? new StanzaError(message) : undefined);
  return isError && settle !== undefined;
}

/** Waits for the message's reflection. If it has none, the room's answer to a later request shows that it was not refused. */
function post({ jid }: Room, type: "groupchat" | "normal", content: Stanza): Promise<void> {
  const id = `room-${newId()}`;
  return new Promise((resolve, reject) => {
    const timer = setTimeout(() => settle(new NoAnswer()), ANSWER_MS);
    const settle = (error?: Error) => {
      clearTimeout(timer);
      posted.delete(`${jid} ${id}`);
      if (error) reject(error);
      else resolve();
    };
    posted.set(`${jid} ${id}`, settle);
    send(
      stx`<message xmlns="jabber:client" to="${jid}" type="${type}" id="${id}">${content}</message>`,
    );
    if (type === "normal")
      iq("get", jid, stx`<query xmlns="${NS.discoInfo}"/>`).then(
        () => settle(),
        (error: unknown) => settle(error instanceof NoAnswer ? error : undefined),
      );
  });
}

/** isBanned and wasRemoved: an admin's decision, which only an admin can undo. */
export interface Refusal {
  jid: string;
  isBanned: boolean;
  wasRemoved: boolean;
  problem: string;
}

function refusalOf(jid: string, error: unknown): Refusal {
  if (!(error instanceof StanzaError)) throw error;
  const known: Record<string, string | undefined> = {
    forbidden: t("This person is banned from the room."),
    "registration-required": t(
      "This person was removed. Only an owner or admin can undo that.",
    ),
    "item-not-found": t("Nobody has this address."),
  };
  return {
    jid,
    isBanned: error.condition === "forbidden",
    wasRemoved: error.condition === "registration-required",
    problem: known[error.condition] ?? explain(error),
  };
}

/** The room checks them, and makes them members if it is private or the user is an admin. */
async function admit(room: Room, jids: string[]): Promise<Refusal[]> {
  const items = jids.map(
    (jid) =>
      stx`<item jid="${jid}" affiliation="member"><invitation xmlns="${NS.mucExtension}"/></item>`,
  );
  try {
    await administer(room, items);
    return [];
  } catch (error) {
    const refusal = refusalOf(jids[0]!, error);
    if (jids.length === 1) return [refusal];
    const halves = [jids.slice(0, jids.length >> 1), jids.slice(jids.length >> 1)];
    return (await Promise.all(halves.map((half) => admit(room, half)))).flat();
  }
}

/** The same with XEP-0045 alone. */
async function admitElsewhere(room: Room, jids: string[]): Promise<Refusal[]> {
  if (!room.isAdmin) return [];
  await loadMembers(room);
  const added = jids.filter((jid) => !room.members.has(jid));
  if (added.length > 0) await setAffiliation(room, added, "member");
  const problem = t("This person is banned from the room.");
  return jids
    .filter((jid) => room.members.get(jid) === "outcast")
    .map((jid) => ({ jid, isBanned: true, wasRemoved: false, problem }));
}

/** Membership puts the room into their lists. Where the user cannot grant it, they get an invitation in their chat. Returns those who were refused. */
export async function invite(room: Room, jids: string[]): Promise<Refusal[]> {
  if (jids.length === 0) return [];
  await loadInfo(room);
  const refusals = await (room.hasDecisions ? admit : admitElsewhere)(room, jids);
  const notify = async (jid: string) => {
    if (!room.isAdmin && !room.isPrivate)
      return sendInvitation(conversationOf({ jid, kind: "chat" }), room.jid);
    try {
      await post(room, "normal", stx`<x xmlns="${NS.mucUser}"><invite to="${jid}"/></x>`);
    } catch (error) {
      // Otherwise the person is a member already, and finds the room in the list.
      if (!room.hasDecisions && !room.isAdmin)
        refusals.push({ jid, isBanned: false, wasRemoved: false, problem: explain(error) });
    }
  };
  await Promise.all(jids.filter((jid) => !refusals.some((one) => one.jid === jid)).map(notify));
  return refusals;
}

/** Throws unless there are none. */
export function rejectRefusals(refusals: Refusal[]): void {
  const lines = refusals.map(
    ({ jid, problem }) => `${t("{0} was not added.", nameWithAddress(jid))} ${problem}`,
  );
  if (lines.length > 0) throw new Refused(lines.join(" "));
}

/** For a question about somebody who may have a namesake. */
export function nameWithAddress(jid: string): string {
  return nameOf(jid) === jid ? jid : `${nameOf(jid)} (${jid})`;
}

export function setSubject(room: Room, subject: string): Promise<void> {
  return post(room, "groupchat", stx`<subject>${subject}</subject>`);
}

/** Only the moderators who are present get it. */
export async function requestVoice(room: Room): Promise<void> {
  if (![...room.occupants.values()].some(({ role }) => role === "moderator"))
    throw new Refused(t("No moderator is in the room now. Ask again later."));
  await post(room, "normal", form(`${NS.muc}#request`, { "muc#role": "participant" }));
}

export function moderate({ jid }: Room, stanzaId: string, reason: string): Promise<unknown> {
  return iq(
    "set",
    jid,
    stx`<moderate xmlns="${NS.moderate}" id="${stanzaId}"><retract xmlns="${NS.retract}"/>${because(reason)}</moderate>`,
  );
}

export async function readConfiguration({ jid }: Room): Promise<Element[]> {
  return children(
    child(
      child(await iq("get", jid, stx`<query xmlns="${NS.mucOwner}"/>`), "query"),
      "x",
      NS.data,
    ),
    "field",
  );
}

export async function configure(
  room: Room,
  fields: Record<string, string | string[]>,
): Promise<void> {
  await iq(
    "set",
    room.jid,
    stx`<query xmlns="${NS.mucOwner}">${form(`${NS.muc}#roomconfig`, fields)}</query>`,
  );
}

export function destroy({ jid }: Room, reason: string): Promise<unknown> {
  return iq(
    "set",
    jid,
    stx`<query xmlns="${NS.mucOwner}"><destroy>${because(reason)}</destroy></query>`,
  );
}
