// SPDX-License-Identifier: Apache-2.0
// What the user sends. An item stays here until the server has stored it: a chat message until
// it is acknowledged (XEP-0198), and a room's message until the room reflects it.
import { attribute, NS, type Stanza, stx } from "../connection/xml";
import { locale, t } from "../i18n";
import { type Message, referenceOf } from "../model/fold";
import { cut } from "../model/format";
import { type Item, ME, type SharedFile } from "../model/item";
import { bare, domainOf } from "../model/jid";
import { type Chosen, codePoints, findMentions, type Named } from "../model/mentions";
import { plain } from "../model/styling";
import { readPage } from "./archive";
import {
  domain,
  explain,
  me,
  newId,
  quietly,
  send,
  sessionNumber,
  StanzaError,
  stream,
} from "./client";
import type { Conversation } from "./conversation";
import { recheckFiles } from "./files";
import { check, list, refresh } from "./inbox";
import { isPageId, setOutcome } from "./outcomes";
import { person } from "./people";
import { maySeeUser } from "./presence";
import { showsPresenceTo } from "./roster";
import { changed, changedNow } from "./store";

const SESSIONS_MAX = 3; // the message itself may be what ends them
const RECENT_MAX = 200;
const SEARCH_PAGES_MAX = 5;
const SEARCH_AGAIN_MS = 5000;
const REFLECTION_MS = 10_000;
const TEXT_MAX = 16_000;
const QUOTE_MAX = 160;
const NOTICE_PREFIX = "notice-";

interface Outgoing {
  conversation: Conversation;
  item: Item;
  stanza: string;
  /** The sessions in which it was sent. */
  sessions: number[];
  /** The newest stanza ID before it was sent. */
  after?: string;
  /** The last session in which the page has begun to seek it in the archive, and whether it still does. */
  search?: { session: number; isRunning: boolean };
  phase: "waiting" | "stored" | "failed";
  problem?: string;
  /** It was returned after the archive had it, so it cannot be discarded. It is "seen" once the user writes there again. */
  returned?: "new" | "seen";
}

/** The stored ones stay for a while, because another server's error comes later. */
const outbox = new Map<string, Outgoing>();

/** For a typing notice, a receipt or a marker, whose failure the user need not know. */
function newNoticeId(): string {
  return NOTICE_PREFIX + newId();
}

export function isNoticeId(id: string): boolean {
  return id.startsWith(NOTICE_PREFIX);
}

function envelope({ jid, kind }: Conversation, id: string, payload: (Stanza | "")[]): Stanza {
  return stx`<message xmlns="jabber:client" to="${jid}" type="${kind === "room" ? "groupchat" : "chat"}" id="${id}">${payload}${
    kind === "private" ? stx`<x xmlns="${NS.mucUser}"/>` : ""
  }</message>`;
}

function setPhase(
  outgoing: Outgoing,
  phase: Outgoing["phase"],
  problem?: string,
  isReturned = false,
): void {
  outgoing.returned = outgoing.phase === "stored" && phase === "failed" ? "new" : undefined;
  Object.assign(outgoing, { phase, problem });
  outgoing.conversation.timeline.setDelivery(
    outgoing.item.id,
    phase === "stored" ? undefined : phase,
    problem,
    isReturned,
  );
  changed();
}

function acknowledged(outgoing: Outgoing): void {
  const { conversation, phase } = outgoing;
  // A room does not reflect a copy of what it has already.
  if (conversation.room && outgoing.sessions.length > 1)
    setTimeout(
      () => outgoing.phase === "waiting" && setPhase(outgoing, "stored"),
      REFLECTION_MS,
    );
  if (conversation.room || phase !== "waiting") return;
  setPhase(outgoing, "stored");
  conversation.addRevision({ ...outgoing.item, delivery: undefined });
  if (outgoing.item.kind === "retraction") recheckFiles();
  if (conversation.isCurrent && conversation.timeline.lastId && !conversation.timeline.hasNewer)
    void conversation.readBack();
  else quietly(conversation.readBack().then(() => refresh(conversation.jid)));
}

async function isArchived(
  conversation: Conversation,
  id: string,
  after?: string,
): Promise<boolean> {
  for (let count = 0; count < SEARCH_PAGES_MAX; count++) {
    const { items, isComplete } = await readPage(
      conversation,
      after ? { after } : { before: "" },
      100,
    );
    if (items.some((item) => item.id === id && item.author === ME)) return true;
    if (isComplete || !after) break;
    after = items.at(-1)?.stanzaId;
  }
  return false;
}

/** A lost session may have stored it. The server recognizes a copy only for some minutes. */
async function seek(outgoing: Outgoing): Promise<void> {
  const search = { session: sessionNumber, isRunning: true };
  outgoing.search = search;
  const isFound = await isArchived(
    outgoing.conversation,
    outgoing.item.id,
    outgoing.after,
  ).catch((error: unknown) =>
    error instanceof StanzaError && !error.isTemporary ? false : undefined,
  );
  if (outgoing.search !== search) return;
  if (isFound === undefined && outgoing.phase === "waiting")
    return void setTimeout(
      () => outgoing.search === search && void seek(outgoing),
      SEARCH_AGAIN_MS,
    );
  if (isFound && outgoing.phase === "waiting") setPhase(outgoing, "stored");
  search.isRunning = false;
  if (search.session === sessionNumber) flushOutbox();
}

/** Returns false if the later items of its conversation must wait. */
function transmit(outgoing: Outgoing): boolean {
  const {
    conversation: { room },
    sessions,
    phase,
  } = outgoing;
  if (phase !== "waiting" || sessions.includes(sessionNumber)) return true;
  if (room?.isLocal && list.isDegraded) return false;
  if (room && room.phase !== "in") {
    if (room.phase === "out" && room.condition && room.condition !== "wait")
      setPhase(outgoing, "failed", room.problem);
    return true;
  }
  if (sessions.length > 0 && outgoing.search?.session !== sessionNumber) void seek(outgoing);
  if (outgoing.search?.isRunning) return false;
  if (sessions.push(sessionNumber) > SESSIONS_MAX)
    setPhase(outgoing, "failed", t("The server cannot be reached. Try again."));
  else send(outgoing.stanza, () => acknowledged(outgoing));
  return true;
}

/** In order. Call it after a new session has begun, and after an attempt to join a room. */
export function flushOutbox(): void {
  const held = new Set<Conversation>();
  for (const outgoing of outbox.values())
    if (!held.has(outgoing.conversation) && !transmit(outgoing))
      held.add(outgoing.conversation);
}

/** What is waiting or was refused. */
export function unsent(): Pick<Outgoing, "conversation" | "item" | "phase">[] {
  return [...outbox.values()].filter(
    ({ phase, returned }) => phase !== "stored" && returned !== "seen",
  );
}

/** What a reload keeps of an item that the server has not stored. */
export type Kept = Pick<Outgoing, "item" | "stanza" | "after" | "phase" | "problem">;

export function keptOf(conversation: Conversation): Kept[] {
  return [...outbox.values()]
    .filter(
      (one) => one.conversation === conversation && one.phase !== "stored" && !one.returned,
    )
    .map(({ item, stanza, after, phase, problem }) => ({
      item,
      stanza,
      after,
      phase,
      problem,
    }));
}

/** The former page counts as session 0, so the archive is searched before the item is sent again. */
export function restore(conversation: Conversation, kept: Kept): void {
  const outgoing = { ...kept, conversation, sessions: [0] };
  outbox.set(kept.item.id, outgoing);
  conversation.timeline.add(kept.item);
  conversation.counter.add(kept.item);
  setPhase(outgoing, kept.phase, kept.problem);
}

export function receiveReflection({ id }: Item): void {
  const outgoing = outbox.get(id);
  if (outgoing) setPhase(outgoing, "stored");
}

/** Returns the conversation, unless a third party has sent the error. */
export function receiveBounce(message: Element): Conversation | undefined {
  const outgoing = outbox.get(attribute(message, "id"));
  const from = attribute(message, "from") || me;
  if (!outgoing) return undefined;
  const { jid, kind } = outgoing.conversation;
  if (
    ![jid, bare(jid), domainOf(jid), me, domain].includes(kind === "chat" ? bare(from) : from)
  )
    return undefined;
  const error = new StanzaError(message);
  setPhase(outgoing, "failed", explain(error), true);
  // Without a quorum a room refuses it, and it then waits here.
  if (outgoing.conversation.room?.isLocal && error.isTemporary)
    quietly(
      refresh(me).then(
        () => list.isDegraded && outgoing.phase === "failed" && retry(outgoing.item.id),
      ),
    );
  if (kind !== "room" && outgoing.returned)
    setOutcome(outgoing.item.id, "returned"); // a room does not archive what it refuses
  else if (kind === "chat") quietly(rememberReturned(outgoing.conversation, outgoing.item.id));
  return outgoing.conversation;
}

/** For a message that is not known to be stored. Anybody can send an error, so the archive must have the message. */
export async function rememberReturned(conversation: Conversation, id: string): Promise<void> {
  if (isPageId(id) && (await isArchived(conversation, id))) setOutcome(id, "returned");
}

export const isInOutbox = (id: string) => outbox.has(id);

export function retry(id: string): void {
  const outgoing = outbox.get(id);
  if (!outgoing) return;
  outgoing.sessions = [];
  outgoing.after = outgoing.conversation.counter.summary.newestId; // past a copy that was returned
  setOutcome(id, "returned", false);
  setPhase(outgoing, "waiting");
  transmit(outgoing);
}

export function discard(id: string): void {
  const outgoing = outbox.get(id);
  outgoing?.conversation.timeline.discard(id);
  outgoing?.conversation.counter.forgetUnarchived((item) => item.id === id);
  outbox.delete(id);
  changedNow();
}

function submit(
  conversation: Conversation,
  content: Partial<Item>,
  payload: (Stanza | "")[],
): void {
  const id = newId();
  const item: Item = {
    kind: "text",
    body: "",
    ...content,
    id,
    originId: id,
    time: Date.now(),
    author: ME,
    jid: me,
    delivery: "waiting",
  };
  const stanza = envelope(conversation, id, [
    ...payload,
    stx`<origin-id xmlns="${NS.sid}" id="${id}"/>`,
  ]).toString();
  const outgoing: Outgoing = {
    conversation,
    item,
    stanza,
    sessions: [],
    after: conversation.counter.summary.newestId,
    phase: "waiting",
  };
  for (const [key, { phase }] of outbox)
    if (outbox.size > RECENT_MAX && phase === "stored") outbox.delete(key);
  for (const one of outbox.values())
    if (one.returned && one.conversation === conversation) one.returned = "seen";
  outbox.set(id, outgoing);
  conversation.timeline.add(item);
  conversation.counter.add(item);
  if (!conversation.isListed) check(conversation);
  conversation.isListed ||= !conversation.room;
  flushOutbox();
  changedNow();
}

function requests({ room }: Conversation): (Stanza | "")[] {
  return [
    stx`<active xmlns="${NS.chatStates}"/>`,
    room ? "" : stx`<request xmlns="${NS.receipts}"/><markable xmlns="${NS.markers}"/>`,
  ];
}

export interface TextOptions {
  /** Those whom "@Name" may mean. */
  people?: Named[];
  /** Those among them whom the user has picked. */
  chosen?: Chosen[];
  replyTo?: Item;
  corrects?: Item;
  /** The ID that a text shares with the files that are sent with it. */
  post?: string;
}

function postElement(post: string | undefined): Stanza | "" {
  return post ? stx`<post xmlns="${NS.post}" id="${post}"/>` : "";
}

function quoteOf({ body, file }: Item): string {
  return cut(plain(body || (file?.name ?? "")), QUOTE_MAX);
}

/** An edit must not send a text again that was edited or retracted since. */
function keptReply({ timeline }: Conversation, { id, reply }: Item): Item["reply"] {
  const own = timeline.messages.findLast((one) => one.author === ME && one.id === id);
  return reply && { ...reply, quote: own?.repliesTo ? quoteOf(own.repliesTo) : "" };
}

function replyOf({ jid, room }: Conversation, original: Item | undefined): Item["reply"] {
  const id = original && referenceOf(original, room !== undefined);
  if (!id) return undefined;
  const { nick, author } = original;
  return {
    id,
    to: room ? `${jid}/${nick ?? room.nick}` : author === ME ? me : jid,
    quote: quoteOf(original),
  };
}

function replyElement(reply: Item["reply"]): Stanza | "" {
  if (!reply) return "";
  return reply.to
    ? stx`<reply xmlns="${NS.reply}" id="${reply.id}" to="${reply.to}"/>`
    : stx`<reply xmlns="${NS.reply}" id="${reply.id}"/>`;
}

/** Why the text cannot be a message; "" if it can. */
export function lengthProblem(text: string): string {
  return text.length > TEXT_MAX
    ? t(
        "This text is too long for a message. The limit is {0} characters.",
        TEXT_MAX.toLocaleString(locale()),
      )
    : "";
}

export function sendText(
  conversation: Conversation,
  body: string,
  { people = [], chosen, replyTo, corrects, post = corrects?.post }: TextOptions = {},
): void {
  const reply = corrects ? keptReply(conversation, corrects) : replyOf(conversation, replyTo);
  const fallback = reply?.quote ? `> ${reply.quote}\n` : "";
  const points = [...(fallback + body)];
  const offset = codePoints(fallback);
  const references = findMentions(body, people, chosen).map(({ jid, begin, end }) => ({
    jid,
    begin: begin + offset,
    end: end + offset,
  }));
  const mentions = references.map(({ jid, begin, end }) => ({
    jid,
    text: points.slice(begin, end).join(""),
  }));
  submit(
    conversation,
    {
      kind: corrects ? "correction" : "text",
      target: corrects?.id,
      body,
      mentions,
      reply,
      post,
    },
    [
      stx`<body>${fallback}${body}</body>`,
      ...references.map(
        ({ jid, begin, end }) =>
          stx`<reference xmlns="${NS.reference}" type="mention" uri="xmpp:${jid}" begin="${String(begin)}" end="${String(end)}"/>`,
      ),
      replyElement(reply),
      postElement(post),
      fallback &&
        stx`<fallback xmlns="${NS.fallback}" for="${NS.reply}"><body start="0" end="${String(offset)}"/></fallback>`,
      ...(corrects
        ? [stx`<replace xmlns="${NS.correct}" id="${corrects.id}"/>`]
        : requests(conversation)),
    ],
  );
}

/** The body must be only the link, so a reply has no quotation for other clients. */
export function sendFile(
  conversation: Conversation,
  file: SharedFile,
  { replyTo, post }: Pick<TextOptions, "replyTo" | "post">,
): void {
  const reply = replyOf(conversation, replyTo);
  const { url, name, size, type = "" } = file;
  const details = [
    size ? stx`<size>${String(size)}</size>` : "",
    type && stx`<media-type>${type}</media-type>`,
  ];
  submit(conversation, { file, reply, post }, [
    stx`<body>${url}</body><x xmlns="${NS.oob}"><url>${url}</url></x>
      <file-sharing xmlns="urn:xmpp:sfs:0"><file xmlns="urn:xmpp:file:metadata:0"><name>${name}</name>${details}</file>
      <sources><url-data xmlns="http://jabber.org/protocol/url-data" target="${url}"/></sources></file-sharing>
      <fallback xmlns="${NS.fallback}" for="urn:xmpp:sfs:0"><body/></fallback>`,
    replyElement(reply),
    postElement(post),
    ...requests(conversation),
  ]);
}

/** As ordinary text, which every client shows. It names the author as the readers of the original knew them. */
export function forwardedText(
  { jid = "", nick, subject, body }: Message,
  from: Conversation,
): string {
  const isAnonymous = from.room && !from.room.info?.features.has("muc_nonanonymous");
  const name = (!isAnonymous && person(jid).name) || nick || jid || from.title;
  return [t("Forwarded from {0}", name), subject, body]
    .filter(Boolean)
    .join("\n")
    .replace(/^/gm, "> ");
}

export function sendRetraction(conversation: Conversation, message: Item): void {
  const target = (conversation.room ? message.stanzaId : message.id) ?? "";
  submit(conversation, { kind: "retraction", target }, [
    stx`<retract xmlns="${NS.retract}" id="${target}"/><fallback xmlns="${NS.fallback}" for="${NS.retract}"/>
      <body>${t("This message was deleted.")}</body><store xmlns="${NS.hints}"/>`,
  ]);
}

export function toggleReaction(
  conversation: Conversation,
  message: Message,
  emoji: string,
): void {
  const target = referenceOf(message, conversation.kind === "room") ?? "";
  const former = message.reactions?.get(ME)?.emojis ?? [];
  const emojis = former.includes(emoji)
    ? former.filter((one) => one !== emoji)
    : [...former, emoji];
  submit(conversation, { kind: "reactions", target, emojis }, [
    stx`<reactions xmlns="${NS.reactions}" id="${target}">${emojis.map((one) => stx`<reaction>${one}</reaction>`)}</reactions><store xmlns="${NS.hints}"/>`,
  ]);
}

/** XEP-0249 */
export function sendInvitation(conversation: Conversation, room: string): void {
  submit(conversation, { kind: "invitation", target: room }, [
    stx`<x xmlns="${NS.conference}" jid="${room}"/>`,
  ]);
}

export function sendTyping(conversation: Conversation, isTyping: boolean): void {
  if (
    !stream.isConnected ||
    conversation.jid === me ||
    (conversation.room && conversation.room.phase !== "in")
  )
    return;
  send(
    envelope(conversation, newNoticeId(), [
      isTyping
        ? stx`<composing xmlns="${NS.chatStates}"/>`
        : stx`<paused xmlns="${NS.chatStates}"/>`,
    ]),
  );
}

export function sharesReading({ jid, kind }: Conversation): boolean {
  return kind === "chat" && maySeeUser(jid);
}

/** A receipt reveals that the user is online. A colleague gets one once the user has read or written in the chat. */
export function sendReceipt(conversation: Conversation, { id }: Item): void {
  const { jid, counter, timeline } = conversation;
  const isKnown =
    showsPresenceTo(jid) ||
    counter.hasPosition ||
    timeline.messages.some(({ author }) => author === ME);
  if (id && isKnown && sharesReading(conversation))
    send(
      envelope(conversation, newNoticeId(), [
        stx`<received xmlns="${NS.receipts}" id="${id}"/>`,
      ]),
    );
}

export function sendDisplayed(conversation: Conversation, { id }: Item): void {
  if (id && sharesReading(conversation))
    send(
      envelope(conversation, newNoticeId(), [
        stx`<displayed xmlns="${NS.markers}" id="${id}"/>`,
      ]),
    );
}
