// SPDX-License-Identifier: Apache-2.0
// Passes each stanza to the module that it concerns, after checking that its sender may send it.
import { attribute, child, children, formValue, NS, stx, textOf } from "../connection/xml";
import { t } from "../i18n";
import { isContent, type Item, ME } from "../model/item";
import { bare, resourceOf } from "../model/jid";
import { alertEdit, alertMessage } from "./alerts";
import { loadAnnouncements } from "./announcements";
import { receiveCallError, receiveCallMessage, receiveJingle } from "./call_receive";
import {
  domain,
  explain,
  me,
  quietly,
  receiveAnswer,
  receiveResult,
  send,
  StanzaError,
} from "./client";
import { loadPins } from "./collections";
import { type Conversation, conversationOf, conversations } from "./conversation";
import { reviseReply } from "./drafts";
import { recheckFiles } from "./files";
import { check, list, refresh } from "./inbox";
import {
  enter,
  receiveBookmarks,
  receiveDismissal,
  receiveInvitation,
  rejoinLater,
  tellDismissal,
} from "./membership";
import { findMention } from "./mentions";
import {
  flushOutbox,
  isInOutbox,
  isNoticeId,
  receiveBounce,
  receiveReflection,
  rememberReturned,
  sendReceipt,
} from "./outbox";
import { setOutcome } from "./outcomes";
import { addressOf, parseLive } from "./parse";
import { isServer } from "./people";
import { receivePosition } from "./positions";
import { receivePreferences } from "./preferences";
import {
  CLIENT_NAME,
  FEATURES,
  INBOX,
  INBOX_ROOMS,
  receivePresence,
  receiveTemporary,
} from "./presence";
import { exit, loadInfo, receiveOccupant, type Room, rooms, statusCodes } from "./room";
import { receivePosted } from "./room_admin";
import {
  blocked,
  receiveBlocking,
  receivePresenceError,
  receiveRoster,
  requests,
} from "./roster";
import { isRecent } from "./server_clock";
import { changed, toast } from "./store";
import { isReading, trimIfUnseen, view } from "./view";

const TYPING_MS = 30_000;

function receiveEvent(from: string, items: Element): void {
  const node = attribute(items, "node");
  if (node === NS.temporary) receiveTemporary(from, items);
  if (from !== me) return;
  if (node === NS.displayed) children(items, "item").forEach(receivePosition);
  if (node === NS.preferences) receivePreferences(child(items, "item"));
  if (node === NS.bookmarks) receiveBookmarks(items);
  if (node === INBOX || node === INBOX_ROOMS)
    for (const item of children(items)) quietly(refresh(attribute(item, "id")));
}

/** Chat states, receipts and markers. */
function receiveSignals(
  { typing, seen, room }: Conversation,
  message: Element,
  item: Item,
): void {
  const state = child(message, undefined, NS.chatStates)?.localName;
  const { author } = item;
  if (state ?? isContent(item)) {
    clearTimeout(typing.get(author)?.timer);
    typing.delete(author);
  }
  if (state === "composing")
    typing.set(author, {
      item,
      timer: window.setTimeout(() => {
        typing.delete(author);
        changed();
      }, TYPING_MS),
    });
  seen.received = attribute(child(message, "received", NS.receipts), "id") || seen.received;
  seen.displayed = attribute(child(message, "displayed", NS.markers), "id") || seen.displayed;
  if (room) return;
  setOutcome(seen.received, "received");
  setOutcome(seen.displayed, "displayed");
}

/** Returns whether the message is only the room's own notice. */
function receiveRoomNotice(room: Room, message: Element, item: Item): boolean {
  if (item.kind === "subject") room.subject = item.body;
  if (item.changes) room.memberChanges++;
  if (!resourceOf(attribute(message, "from")) && statusCodes(message).includes("104")) {
    quietly(loadInfo(room));
    quietly(refresh(room.jid));
  }
  if (item.kind !== "subject") return false;
  // The subject that ends a join is no news.
  const endsJoin = !room.hasSubject && child(message, "delay") !== undefined;
  room.hasSubject = true;
  return endsJoin || !item.stanzaId;
}

/** During an upgrade, the server does not keep it yet. */
async function receiveAnnouncement(conversation: Conversation, item: Item): Promise<void> {
  const current = await loadAnnouncements().catch(() => []);
  if (!current.some(({ body }) => body === item.body)) record(conversation, item);
  changed();
  await alertMessage(conversation, item);
}

/** Returns whether it is a message that the page did not have. */
function record(conversation: Conversation, item: Item): boolean {
  const { timeline, counter, room } = conversation;
  const isNew = timeline.add(item);
  if ((isNew || item.stanzaId) && !item.changes) counter.add(item);
  check(conversation);
  trimIfUnseen(conversation);
  if (!isNew || !isContent(item)) return false;
  if (view.open === conversation && !isReading(conversation) && counter.summary.unread === 1)
    conversation.divider = item;
  // The cluster may have lost its quorum.
  if (!room && !item.stanzaId && !list.isDegraded) check(conversation, true);
  if (!room && (item.author === ME || counter.summary.unread > 0)) conversation.isListed = true;
  return true;
}

/** The user's own server stamps what has only waited for the page. */
function isHistory(message: Element): boolean {
  return children(message, "delay").some((delay) => attribute(delay, "from") !== domain);
}

function receiveContent(message: Element, isCarbon: boolean): void {
  receiveCallMessage(message);
  const address = addressOf(message);
  if (address.kind === "room" && rooms.get(address.jid)?.phase !== "in") return;
  const item = parseLive(message, address);
  if (item.kind === "other" && !conversations.has(address.jid)) return;
  const conversation = conversationOf(address);
  changed();
  if (item.author !== ME) receiveSignals(conversation, message, item);
  if (
    (conversation.room && receiveRoomNotice(conversation.room, message, item)) ||
    item.kind === "other"
  )
    return;
  if (conversation.room && item.author === ME) receiveReflection(item);
  // Another server's history may have been read before, which the page cannot know.
  if (conversation.room?.isLocal === false && isHistory(message))
    return void conversation.timeline.add(item);
  if (isServer(address.jid) && !item.stanzaId && !item.id)
    return void receiveAnnouncement(conversation, item);
  receiveItem(conversation, message, item, isCarbon);
}

/** The server knows whether it was allowed, and which pins and files have gone with the message. */
function receiveRetraction({ room }: Conversation, { target = "" }: Item): void {
  if (room?.pins.includes(target)) quietly(loadPins(room));
  recheckFiles();
}

function receiveItem(
  conversation: Conversation,
  message: Element,
  item: Item,
  isCarbon: boolean,
): void {
  const decided = findMention(conversation, item);
  if (item.kind === "correction") void alertEdit(conversation, item, decided);
  conversation.addRevision(item);
  if (item.kind === "retraction") receiveRetraction(conversation, item);
  reviseReply(conversation, item);
  if (!record(conversation, item) || item.author === ME || item.call) return;
  if (!isCarbon && child(message, "request", NS.receipts)) sendReceipt(conversation, item);
  if (isRecent(message) || conversation.kind === "announcement")
    void decided.then(() => alertMessage(conversation, item));
}

/** The error for a message of an earlier page. */
function receiveLateBounce(message: Element, problem: string): Conversation | undefined {
  const [id, from] = [attribute(message, "id"), bare(attribute(message, "from"))];
  if (!id || isNoticeId(id) || isInOutbox(id) || !from.includes("@") || rooms.has(from))
    return undefined;
  const isShown = conversations
    .get(from)
    ?.timeline.messages.some((one) => one.author === ME && one.id === id);
  if (!isShown && !child(message, "delay")) return undefined;
  const conversation = conversationOf({ jid: from, kind: "chat" });
  conversation.timeline.setDelivery(id, "failed", problem, true);
  quietly(rememberReturned(conversation, id));
  return conversation;
}

function receiveError(message: Element): void {
  if (receiveCallError(message)) return;
  const error = new StanzaError(message);
  // A peer's room may refuse it after post() has stopped waiting.
  if (attribute(message, "id").startsWith("room-") && rooms.has(attribute(message, "from")))
    toast(explain(error), true);
  const conversation = receiveBounce(message) ?? receiveLateBounce(message, explain(error));
  if (conversation && conversation !== view.open)
    toast(t("A message to {0} was not sent.", conversation.title), true);
  // The room no longer knows the occupant, as after a restart of its server.
  if (conversation?.room?.phase === "in" && error.condition === "not-acceptable") {
    exit(conversation.room);
    void enter(conversation);
  }
}

function receiveMessage(message: Element): void {
  const from = attribute(message, "from") || me;
  const queryId =
    attribute(child(child(message, "entry"), "conversation"), "queryid") ||
    attribute(child(message, "result", NS.mam), "queryid");
  if (queryId) return receiveResult(queryId, message);
  if (receivePosted(message)) return;
  if (attribute(message, "type") === "error") return receiveError(message);
  const items = child(child(message, "event", `${NS.pubsub}#event`), "items");
  if (items) return receiveEvent(from, items);
  const carbon = child(child(child(message, undefined, NS.carbons), "forwarded"), "message");
  if (carbon && from !== me) return;
  const inner = carbon ?? message;
  const x = child(inner, "x", NS.mucUser);
  const sender = attribute(inner, "from");
  if (child(x, "invite") ?? child(x, "decline")) {
    if (child(x, "invite") && !resourceOf(sender)) quietly(receiveInvitation(sender, x!));
    return;
  }
  if (child(message, "dismissal", NS.mucExtension) && !resourceOf(from))
    return receiveDismissal(from, message);
  // XEP-0045, 9.3: about somebody who is not in the room.
  if (rooms.has(from) && child(x, "item") && !child(message, "body")) {
    rooms.get(from)!.memberChanges++;
    return changed();
  }
  const voice = rooms.has(from) && formValue(child(message, "x", NS.data), "muc#roomnick");
  if (voice)
    return toast(
      t("{0} asks to write in {1}.", voice, conversationOf({ jid: from, kind: "room" }).title),
    );
  if (attribute(inner, "type") !== "error") receiveContent(inner, carbon !== undefined);
}

/** Also if the room is not open, and may now leave the list. */
function noteOwnDismissal({ self, nick }: Room, title: string, presence: Element): void {
  const item = child(child(presence, "x", NS.mucUser), "item");
  const codes = statusCodes(presence);
  if (!self || !codes.includes("110") || attribute(child(item, "actor"), "nick") === nick)
    return;
  const hasLostMembership =
    self.affiliation !== "none" &&
    attribute(item, "affiliation") === "none" &&
    attribute(presence, "type") === "";
  if (hasLostMembership || ["301", "307", "321", "322"].some((code) => codes.includes(code)))
    tellDismissal(title, codes.includes("301"), textOf(item, "reason"));
}

function receiveRoomPresence(room: Room, presence: Element): void {
  const conversation = conversations.get(room.jid);
  const rank = room.self?.affiliation;
  if (conversation) noteOwnDismissal(room, conversation.title, presence);
  const isRemoved = receiveOccupant(room, presence);
  // The room's features depend on the user's rank.
  if (rank && room.self && rank !== room.self.affiliation) quietly(loadInfo(room));
  if (!isRemoved || !conversation) return;
  flushOutbox();
  if (room.condition === "wait") rejoinLater(conversation);
  else quietly(refresh(room.jid));
}

function receiveAnyPresence(presence: Element): void {
  const from = bare(attribute(presence, "from"));
  const type = attribute(presence, "type");
  const room = rooms.get(from);
  if (room) receiveRoomPresence(room, presence);
  else if (type === "error") receivePresenceError(presence);
  else if (type === "" || type === "unavailable") receivePresence(presence);
  else if (type === "subscribe" || type === "unsubscribe") {
    requests[type === "subscribe" ? "add" : "delete"](from);
    changed();
  }
}

function receiveBlockingPush(payload: Element): void {
  for (const jid of receiveBlocking(payload)) {
    const conversation = conversations.get(jid);
    if (!blocked.has(jid)) quietly(refresh(jid));
    else if (conversation) conversation.isListed = false;
  }
}

function receiveRequest(request: Element): void {
  const [from, id] = [attribute(request, "from") || me, attribute(request, "id")];
  const payload = child(request);
  const namespace = payload?.namespaceURI;
  if (namespace === NS.jingle) return receiveJingle(from, id, payload!);
  const isPush =
    from === me &&
    attribute(request, "type") === "set" &&
    (namespace === NS.roster || namespace === NS.blocking);
  if (isPush) (namespace === NS.roster ? receiveRoster : receiveBlockingPush)(payload!);
  if (isPush || namespace === "urn:xmpp:ping")
    return send(stx`<iq xmlns="jabber:client" type="result" to="${from}" id="${id}"/>`);
  if (namespace !== NS.discoInfo)
    return send(
      stx`<iq xmlns="jabber:client" type="error" to="${from}" id="${id}"><error type="cancel"><service-unavailable xmlns="${NS.stanzas}"/></error></iq>`,
    );
  const content = stx`<identity category="client" type="web" name="${CLIENT_NAME}"/>${FEATURES.map((feature) => stx`<feature var="${feature}"/>`)}`;
  const node = attribute(payload, "node");
  send(
    stx`<iq xmlns="jabber:client" type="result" to="${from}" id="${id}">${
      node
        ? stx`<query xmlns="${NS.discoInfo}" node="${node}">${content}</query>`
        : stx`<query xmlns="${NS.discoInfo}">${content}</query>`
    }</iq>`,
  );
}

export function receive(stanza: Element): void {
  if (stanza.localName === "message") receiveMessage(stanza);
  else if (stanza.localName === "presence") receiveAnyPresence(stanza);
  else if (["get", "set"].includes(attribute(stanza, "type"))) receiveRequest(stanza);
  else receiveAnswer(stanza);
}
