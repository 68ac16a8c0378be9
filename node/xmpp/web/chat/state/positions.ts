// SPDX-License-Identifier: Apache-2.0
// The user's read positions (XEP-0490), and the markers that tell the other side (XEP-0333).
import { attribute, child, NS, stx } from "../connection/xml";
import { isContent, type Item, ME } from "../model/item";
import { isAnnouncement, readAnnouncements } from "./announcements";
import { readPage } from "./archive";
import { isTemporary, me, publish, quietly } from "./client";
import { type Conversation, conversations } from "./conversation";
import { check } from "./inbox";
import { sendDisplayed, sharesReading } from "./outbox";
import { INBOX } from "./presence";
import { changed } from "./store";

const PAUSE_MS = 500; // so that a busy room or a long backlog does not cost a commit for each message
const RETRY_MS = 3000;

/** What is still to be published; undefined while one is in flight and none waits. */
const pending = new Map<Conversation, { id: string; last?: Item } | undefined>();
/** The ID of the last message that was read before the archive had it. */
const readEarly = new Map<Conversation, string>();

function publishPosition(conversation: Conversation, id: string): Promise<unknown> {
  const { jid, room } = conversation;
  const shared = sharesReading(conversation) ? stx`<shared xmlns="${INBOX}"/>` : "";
  return publish(
    NS.displayed,
    jid,
    stx`<displayed xmlns="${NS.displayed}"><stanza-id xmlns="${NS.sid}" by="${room ? jid : me}" id="${id}"/>${shared}</displayed>`,
  );
}

/** It outlasts a lost session or quorum. */
async function publishPending(conversation: Conversation): Promise<void> {
  for (let next; (next = pending.get(conversation));) {
    pending.set(conversation, undefined);
    const published = publishPosition(conversation, next.id);
    if (next.last) sendDisplayed(conversation, next.last);
    const isRetried = await published.then(() => false, isTemporary);
    if (isRetried) pending.set(conversation, pending.get(conversation) ?? { id: next.id });
    if (isRetried || conversation.room || conversation.counter.summary.unread > 0)
      await new Promise((resolve) => setTimeout(resolve, isRetried ? RETRY_MS : PAUSE_MS));
  }
  pending.delete(conversation);
}

/** When the page closes. */
export function flushPositions(): void {
  for (const [conversation, next] of pending)
    if (next) quietly(publishPosition(conversation, next.id));
}

/** Advances the position to the stanza ID. seen: the messages up to there; without them, all. */
export function markRead(
  conversation: Conversation,
  id: string | undefined,
  seen?: Item[],
): void {
  const { counter, kind } = conversation;
  const last = (seen ?? [counter.summary.last]).findLast(
    (one) => one && one.author !== ME && isContent(one),
  );
  const unarchived = counter.readUnarchived(seen);
  const isAdvanced = counter.read(id);
  if (isAdvanced) {
    const isInFlight = pending.has(conversation);
    pending.set(conversation, { id: id!, last });
    if (!isInFlight) void publishPending(conversation);
  } else if (unarchived.length > 0 && last) sendDisplayed(conversation, last);
  if (kind === "chat" && unarchived.length > 0)
    readEarly.set(conversation, unarchived.at(-1)!.id);
  readAnnouncements(unarchived.filter(isAnnouncement));
  if (isAdvanced || unarchived.length > 0) changed();
}

export function markAllRead(conversation: Conversation): void {
  const { unread, newestId } = conversation.counter.summary;
  if (unread > 0) markRead(conversation, newestId);
}

/** After the quorum has returned, these messages have stanza IDs. */
export async function publishEarlyPositions(): Promise<void> {
  for (const [conversation, id] of readEarly) {
    const { items } = await readPage(conversation, { before: "" }, 100);
    const found = id && items.findLast((one) => one.id === id && one.author !== ME);
    if (!found) continue;
    readEarly.delete(conversation);
    markRead(conversation, found.stanzaId, []);
  }
}

/** From any of the user's sessions, this one included. */
export function receivePosition(item: Element): void {
  const conversation = conversations.get(attribute(item, "id"));
  conversation?.counter.read(attribute(child(child(item, "displayed"), "stanza-id"), "id"));
  if (conversation?.isListed) check(conversation);
  changed();
}
