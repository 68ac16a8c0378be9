// SPDX-License-Identifier: Apache-2.0
// Queries of the user's and the rooms' archives (XEP-0313), also by words (XEP-0431).
import { attribute, child, form, isTrue, NS, stx, textOf } from "../connection/xml";
import type { Item } from "../model/item";
import type { Page } from "../model/timeline";
import { insist, iq, me } from "./client";
import { type Address, addressOf, archivedMessage, parseResult } from "./parse";

const PAGE = 50;
const SEARCH_PAGE = 30;
const CORRECTION_WITHIN = 15; // messages after a result

type Position = { before: string } | { after: string };

async function query(
  archive: string,
  fields: Record<string, string>,
  position: Position,
  max: number,
) {
  const results: Element[] = [];
  const filled = Object.fromEntries(Object.entries(fields).filter(([, value]) => value));
  const answer = await iq(
    "set",
    archive,
    (id) => stx`<query xmlns="${NS.mam}" queryid="${id}">${form(NS.mam, filled)}
    <set xmlns="${NS.rsm}"><max>${String(max)}</max>${"before" in position ? stx`<before>${position.before}</before>` : stx`<after>${position.after}</after>`}</set></query>`,
    (message) => results.push(child(message, "result")!),
  );
  const fin = child(answer, "fin");
  return {
    results,
    isComplete: isTrue(attribute(fin, "complete")),
    first: textOf(child(fin, "set"), "first"),
  };
}

/** An empty `before` gives the last page. */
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

export interface Found {
  address: Address;
  item: Item;
  /** The message's present text, if a later correction has replaced the one that matched. */
  corrected?: string;
}

export interface Search {
  /** Without one, all of the user's chats. */
  address?: Address;
  words: string;
  /** A bare JID, or ROOM/NICK. */
  sender: string;
}

/** The archive keeps each version as a message of its own. */
async function withCorrection(found: Found): Promise<Found> {
  const { address, item } = found;
  const id = item.kind === "correction" ? item.target : item.id;
  const { items } = await readPage(address, { after: item.stanzaId! }, CORRECTION_WITHIN).catch(
    () => ({ items: [] }),
  );
  return {
    ...found,
    corrected: items.findLast(
      ({ kind, target, author }) =>
        kind === "correction" && target === id && author === item.author,
    )?.body,
  };
}

/** Newest first. `before` says where the search continues; the page may be empty, because the server answers within a second. */
export async function searchPage(
  { address, words, sender }: Search,
  before: string,
): Promise<{ found: Found[]; before?: string }> {
  const isRoom = address?.kind === "room";
  const fields = {
    "{urn:xmpp:fulltext:0}fulltext": words,
    "{urn:presenced:mam:0}from": sender,
    with: isRoom ? "" : (address?.jid ?? ""),
  };
  const { results, isComplete, first } = await query(
    isRoom ? address.jid : me,
    fields,
    { before },
    SEARCH_PAGE,
  );
  const found = results.reverse().map((result) => {
    const own = address ?? addressOf(archivedMessage(result) ?? result);
    return { address: own, item: parseResult(result, own) };
  });
  const texts = found.filter(({ item }) => item.kind === "text" || item.kind === "correction");
  return {
    found: await Promise.all(texts.map(withCorrection)),
    before: isComplete ? undefined : first || undefined,
  };
}
