// SPDX-License-Identifier: Apache-2.0
// Queries of the user's and the rooms' archives (XEP-0313).
import {
  attribute,
  child,
  form,
  isTrue,
  NS,
  type Stanza,
  stx,
  textOf,
} from "../connection/xml";
import type { Item } from "../model/item";
import type { Page } from "../model/timeline";
import { hasCondition, insist, iq, me } from "./client";
import { type Address, parseResult } from "./parse";
import { rooms } from "./room";

const PAGE = 50;

type Position = { before: string } | { after: string };

/** Asks a room's server to mark the messages that mention the user, or to give only those. */
export function mentionsIn(jid: string, isOnly = false): Stanza | "" {
  const room = rooms.get(jid);
  return room?.isLocal
    ? stx`<mentions xmlns="${NS.mamExtension}" nick="${room.mentionNick}" only="${String(isOnly)}"/>`
    : "";
}

export async function query(
  archive: string,
  fields: Record<string, string>,
  position: Position,
  max: number,
  extensions = [mentionsIn(archive)],
) {
  const results: Element[] = [];
  const filled = Object.fromEntries(Object.entries(fields).filter(([, value]) => value));
  const answer = await iq(
    "set",
    archive,
    (id) => stx`<query xmlns="${NS.mam}" queryid="${id}">${form(NS.mam, filled)}${extensions}
    <set xmlns="${NS.rsm}"><max>${String(max)}</max>${"before" in position ? stx`<before>${position.before}</before>` : position.after && stx`<after>${position.after}</after>`}</set></query>`,
    (message) => results.push(child(message, "result")!),
  );
  const fin = child(answer, "fin");
  return {
    results,
    isComplete: isTrue(attribute(fin, "complete")),
    first: textOf(child(fin, "set"), "first"),
    reached: Date.parse(attribute(child(fin, "scan"), "reached")),
  };
}

/** Undefined if the conversation has no message with that stanza ID. */
export async function readItem(address: Address, ids: string): Promise<Item | undefined> {
  const isRoom = address.kind === "room";
  try {
    const fields = { ids, with: isRoom ? "" : address.jid };
    const [result] = (await query(isRoom ? address.jid : me, fields, { before: "" }, 1))
      .results;
    return result && parseResult(result, address);
  } catch (error) {
    if (!hasCondition(error, "item-not-found")) throw error;
  }
}

/** An empty `before` gives the last page, and an empty `after` the first. */
export async function readPage(
  address: Address,
  position: Position,
  max = PAGE,
): Promise<Page> {
  const isRoom = address.kind === "room";
  // With this bound the server does not count the older messages.
  const fields = isRoom
    ? {}
    : { with: address.jid, "after-id": "after" in position ? position.after : "" };
  const { results, isComplete } = await insist(() =>
    query(isRoom ? address.jid : me, fields as Record<string, string>, position, max),
  );
  return { items: results.map((result) => parseResult(result, address)), isComplete };
}

/** The server's decision about a room's live message. */
export async function readIsMention(room: Address, ids: string): Promise<boolean> {
  const { results } = await insist(() => query(room.jid, { ids }, { after: "" }, 1));
  return results.some((result) => parseResult(result, room).isMention);
}

export async function readNextMention(room: Address, after: string): Promise<Item | undefined> {
  const { results } = await query(room.jid, {}, { after }, 1, [mentionsIn(room.jid, true)]);
  return results.map((result) => parseResult(result, room)).find(({ isMention }) => isMention);
}
