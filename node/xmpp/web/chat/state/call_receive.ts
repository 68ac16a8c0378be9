// SPDX-License-Identifier: Apache-2.0
// The stanzas of calls: signalling messages with their carbons (XEP-0353), and Jingle requests (XEP-0166).
import { site } from "../connection/site";
import { attribute, child, children, NS, stx } from "../connection/xml";
import { t } from "../i18n";
import { type CallSignal, RING_MS } from "../model/call";
import { bare } from "../model/jid";
import { alertMissedCall } from "./alerts";
import { Call, calls, dropWaiting, holdCall, sendSignal, type Waiting } from "./call";
import { readCallSignal, readReason } from "./call_text";
import { explain, iq, me, send, StanzaError, stream } from "./client";
import { addressOf, archivedMessage } from "./parse";
import { maySeeUser } from "./presence";
import { ageMs, isRecent } from "./server_clock";
import { toast } from "./store";

const STORED_MS = 700; // for the stored signals that follow a stored proposal
const REMEMBERED_MAX = 200;
const WAITING_MAX = 100;
const RECENT_MAX = 50; // archived messages, among which a ringing call is sought
const CONDITIONS = {
  "unknown-session": "item-not-found",
  "tie-break": "conflict",
  "out-of-order": "unexpected-request",
  "unsupported-info": "feature-not-implemented",
};

/** The calls that have rung here or are decided. They never ring again. */
let settled: string[] = [];

function settle(id: string): void {
  settled = [id, ...settled.slice(0, REMEMBERED_MAX)];
}

/** One caller can wait. A further one hears that the user is busy. */
function receiveSecond(next: Waiting): void {
  const { id, from } = next;
  const action = calls.next ? "reject" : "ringing";
  if (maySeeUser(bare(from)))
    sendSignal(from, { id, action, reason: "busy", isMissed: action === "reject" });
  if (calls.next) alertMissedCall(bare(from), id);
  else holdCall(next);
}

function receiveProposal(
  from: string,
  { id, hasVideo = false }: CallSignal,
  waitedMs: number,
): void {
  if (!site.hasCalls || waitedMs >= RING_MS || settled.includes(id)) return;
  settle(id);
  const own = calls.current;
  const isCrossing = own?.isOutgoing && own.peer === bare(from);
  // Of two calls that cross, the one with the lower ID counts.
  if (isCrossing && own.phase !== "preparing" && own.id < id)
    return sendSignal(from, { id, action: "reject", reason: "tie-break" });
  if (own && !isCrossing)
    return receiveSecond({ id, from, hasVideo, until: Date.now() + RING_MS - waitedMs });
  const { next } = calls;
  calls.next = undefined; // it waits on
  own?.hangUp("tie-break");
  calls.next = next;
  const call = new Call(id, from, false, hasVideo);
  call.alert(RING_MS - waitedMs);
  if (isCrossing) void call.answer(own.hasVideo && !own.screen);
  else if (maySeeUser(bare(from))) call.signal("ringing");
}

function receiveFromPeer(call: Call, from: string, { action, reason }: CallSignal): void {
  if (!call.isOutgoing || call.phase === "answered") {
    if (from !== call.peer || (action !== "finish" && action !== "retract")) return;
    if (call.isOffered && reason !== "tie-break") alertMissedCall(bare(from), call.id);
    call.close(call.explainEnd(reason));
  } else if (action === "ringing") call.ringing(reason === "busy");
  else if (action === "proceed") {
    call.peer = from;
    call.begin();
  } else if (action === "reject") {
    call.close();
    if (reason === "busy") toast(t("{0} is busy.", call.name));
    else if (reason !== "tie-break") toast(t("{0} declined the call.", call.name));
  }
}

/** Whether the caller has given up before the call could ring here. */
function endsUnheardCall({ id, action, reason }: CallSignal): boolean {
  const isUnheard = !settled.includes(id) && calls.current?.id !== id;
  return site.hasCalls && isUnheard && action === "retract" && reason !== "tie-break";
}

/** delayed: the element that may have the message's <delay/>. */
export function receiveCallMessage(message: Element, delayed = message): void {
  const signal = readCallSignal(message);
  if (!signal || addressOf(message).kind !== "chat") return;
  const from = attribute(message, "from");
  const isOwn = bare(from) === me;
  if (signal.action === "propose") {
    if (isOwn) return;
    if (child(delayed, "delay"))
      setTimeout(() => receiveProposal(from, signal, ageMs(delayed)), STORED_MS);
    else receiveProposal(from, signal, 0);
    return;
  }
  const isFromStream = delayed === message;
  if (!isOwn && isFromStream && isRecent(message) && endsUnheardCall(signal))
    alertMissedCall(bare(from), signal.id);
  if (signal.action !== "ringing") settle(signal.id);
  const { current: call, next } = calls;
  if (next?.id === signal.id && signal.action !== "ringing" && (isOwn || from === next.from))
    dropWaiting(!isOwn);
  if (call?.id !== signal.id) return;
  if (bare(from) === bare(call.peer)) receiveFromPeer(call, from, signal);
  else if (
    isOwn &&
    from !== stream.jid &&
    signal.action !== "ringing" &&
    call.phase !== "answered"
  )
    call.close();
}

/** Returns whether the error is that of a call's message. */
export function receiveCallError(message: Element): boolean {
  const [id, call, error] = [attribute(message, "id"), calls.current, new StanzaError(message)];
  if (call && id === `call-propose-${call.id}`)
    call.close(
      error.condition === "policy-violation"
        ? t("An administrator has turned calls off.")
        : explain(error),
    );
  return id.startsWith("call-");
}

/** After a push notification: another device may have taken the proposal from the offline store. */
export async function findRingingCall(): Promise<void> {
  await iq(
    "set",
    me,
    (id) =>
      stx`<query xmlns="${NS.mam}" queryid="${id}"><set xmlns="${NS.rsm}"><max>${String(RECENT_MAX)}</max><before/></set></query>`,
    (message) => {
      const archived = archivedMessage(child(message, "result")!);
      if (archived) receiveCallMessage(archived, archived.parentElement!);
    },
  );
}

/** A client without XEP-0353 calls one device directly. Returns the reason for refusing it. */
function receiveDirectCall(from: string, jingle: Element): string | undefined {
  const media = children(jingle, "content").map((content) =>
    attribute(child(content, "description", NS.rtp), "media"),
  );
  if (!site.hasCalls || !media.includes("audio") || media.includes(""))
    return "unsupported-applications";
  if (settled.includes(attribute(jingle, "sid"))) return "busy";
  if (calls.current) {
    alertMissedCall(bare(from), attribute(jingle, "sid"));
    return "busy";
  }
  const call = new Call(attribute(jingle, "sid"), from, false, media.includes("video"));
  call.waiting = [jingle];
  call.alert(RING_MS);
  return undefined;
}

function receiveInCall(call: Call, jingle: Element): keyof typeof CONDITIONS | undefined {
  if (attribute(jingle, "action") === "session-terminate") {
    const problem = call.explainEnd(readReason(jingle));
    if (call.phase === "answered") call.finish(problem ? "connectivity-error" : "success");
    else if (call.waiting) call.signal("reject", "timeout");
    if (call.isOffered) alertMissedCall(bare(call.peer), call.id);
    return void call.close(problem);
  }
  if (call.phase === "answered") return call.session!.receive(jingle);
  if (!call.waiting || call.waiting.length >= WAITING_MAX) return "out-of-order";
  return void call.waiting.push(jingle);
}

export function receiveJingle(from: string, id: string, jingle: Element): void {
  const [sid, call] = [attribute(jingle, "sid"), calls.current];
  const isKnown = call?.id === sid && call.peer === from;
  const isNew = !isKnown && attribute(jingle, "action") === "session-initiate";
  const error = isKnown ? receiveInCall(call, jingle) : isNew ? undefined : "unknown-session";
  const content = error
    ? stx`<error type="cancel"><${CONDITIONS[error]} xmlns="${NS.stanzas}"/><${error} xmlns="urn:xmpp:jingle:errors:1"/></error>`
    : "";
  send(
    stx`<iq xmlns="jabber:client" type="${error ? "error" : "result"}" to="${from}" id="${id}">${content}</iq>`,
  );
  const refusal = isNew && receiveDirectCall(from, jingle);
  if (refusal)
    iq(
      "set",
      from,
      stx`<jingle xmlns="${NS.jingle}" action="session-terminate" sid="${sid}"><reason><${refusal}/></reason></jingle>`,
    ).catch(() => {});
}
