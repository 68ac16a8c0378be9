// SPDX-License-Identifier: Apache-2.0
// What moderators, admins and owners do in a room (XEP-0045, 8 to 10; XEP-0425).
import { attribute, child, children, form, NS, type Stanza, stx } from "../connection/xml";
import { bare } from "../model/jid";
import { hasCondition, iq, newId, send } from "./client";
import { conversationOf } from "./conversation";
import { sendInvitation } from "./outbox";
import type { Room } from "./room";
import { changed } from "./store";

export type Affiliation = "owner" | "admin" | "member" | "outcast" | "none";

function administer({ jid }: Room, items: Stanza[]): Promise<unknown> {
  return iq("set", jid, stx`<query xmlns="${NS.mucAdmin}">${items}</query>`);
}

function because(reason: string): Stanza | "" {
  return reason && stx`<reason>${reason}</reason>`;
}

export function setRole(
  room: Room,
  nick: string,
  role: "moderator" | "participant" | "visitor" | "none",
  reason = "",
): Promise<unknown> {
  return administer(room, [stx`<item nick="${nick}" role="${role}">${because(reason)}</item>`]);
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

/** The lists that the user may not read are missing. */
export async function loadMembers(room: Room): Promise<void> {
  const { jid, isAdmin } = room;
  const kinds: Affiliation[] = isAdmin
    ? ["owner", "admin", "member", "outcast"]
    : ["owner", "admin", "member"];
  const lists = await Promise.all(
    kinds.map(async (kind) => {
      const answer = await iq(
        "get",
        jid,
        stx`<query xmlns="${NS.mucAdmin}"><item affiliation="${kind}"/></query>`,
      ).catch((error: unknown) =>
        hasCondition(error, "forbidden", "not-allowed")
          ? undefined
          : Promise.reject(error as Error),
      );
      return children(child(answer, "query"), "item").map(
        (item) => [bare(attribute(item, "jid")), kind] as const,
      );
    }),
  );
  room.members = new Map(lists.flat());
  changed();
}

/** Membership puts the room into their lists. Where the user cannot grant it, they get an invitation in their chat. */
export async function invite(room: Room, jids: string[]): Promise<void> {
  if (room.isAdmin && jids.length > 0) {
    await loadMembers(room);
    const added = jids.filter((jid) => (room.members.get(jid) ?? "outcast") === "outcast");
    if (added.length > 0) await setAffiliation(room, added, "member");
  }
  for (const jid of jids) {
    if (room.isAdmin || room.info?.features.has("muc_membersonly"))
      send(
        stx`<message xmlns="jabber:client" to="${room.jid}" id="invite-${newId()}"><x xmlns="${NS.mucUser}"><invite to="${jid}"/></x></message>`,
      );
    else sendInvitation(conversationOf({ jid, kind: "chat" }), room.jid);
  }
}

export function setSubject({ jid }: Room, subject: string): void {
  send(
    stx`<message xmlns="jabber:client" to="${jid}" type="groupchat" id="subject-${newId()}"><subject>${subject}</subject></message>`,
  );
}

export function requestVoice({ jid }: Room): void {
  send(
    stx`<message xmlns="jabber:client" to="${jid}">${form(`${NS.muc}#request`, { "muc#role": "participant" })}</message>`,
  );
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
