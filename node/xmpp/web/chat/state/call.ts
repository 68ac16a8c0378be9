// SPDX-License-Identifier: Apache-2.0
// This tab's call, from the proposal (XEP-0353) to its end. Its media do not pass the XMPP server, so it
// outlasts the connection, and even the session: a new one has the same full JID.
import { Stanza } from "strophe.js";
import type { Session } from "../call/session";
import { Refused } from "../connection/account";
import { site } from "../connection/site";
import { NS, stx } from "../connection/xml";
import { t } from "../i18n";
import { type CallSignal, RING_MS } from "../model/call";
import { bare } from "../model/jid";
import { beginSharing } from "../model/sharing";
import { alertMissedCall, playSound } from "./alerts";
import { openDevice, openScreen, readIceServers, ring } from "./call_media";
import { explain, iq, newId, NoAnswer, quietly, report, send, stream } from "./client";
import { conversationOf } from "./conversation";
import { refresh } from "./inbox";
import { nameOf } from "./people";
import { INBOX, stateOf } from "./presence";
import { isSilenced, setOnCall } from "./status";
import { loadScript } from "./scripts";
import { changed, changedNow, toast } from "./store";
import { openConversation } from "./view";
import { CALL_TAG, closeNotifications, mayPlay, notify } from "./worker";

const INITIATE_MS = 30_000; // from the user's answer to the caller's session-initiate
const NAME_MS = 300; // for the caller's name to arrive

/** What a call begins with, besides the microphone. */
export type Picture = "camera" | "screen" | undefined;

/** A proposal that has arrived during another call. */
export interface Waiting {
  id: string;
  from: string;
  hasVideo: boolean;
  /** When it stops ringing. */
  until: number;
}

export const calls = {
  current: undefined as Call | undefined,
  next: undefined as Waiting | undefined,
  /** Why the last call failed. It stays until the user dismisses it. */
  problem: "",
};

function reasonOf(condition: string) {
  return stx`<reason xmlns="${NS.jingle}">${Stanza.unsafeXML(`<${condition}/>`)}</reason>`;
}

/** The sender gets no copy, so the history is read back. */
export function sendSignal(
  to: string,
  { id, action, hasVideo, reason, isMissed }: CallSignal,
): void {
  const conversation = conversationOf({ jid: bare(to), kind: "chat" });
  const offered = action !== "propose" ? [] : hasVideo ? ["audio", "video"] : ["audio"];
  const content = offered.map(
    (media) => stx`<description xmlns="${NS.rtp}" media="${media}"/>`,
  );
  if (reason === "tie-break") content.push(reasonOf("expired"), stx`<tie-break/>`);
  else if (reason) content.push(reasonOf(reason));
  if (isMissed) content.push(stx`<missed xmlns="${INBOX}"/>`);
  send(
    stx`<message xmlns="jabber:client" type="chat" to="${to}" id="call-${action}-${id}">
      <${action} xmlns="${NS.call}" id="${id}">${content}</${action}><store xmlns="${NS.hints}"/></message>`,
    () => quietly(conversation.readBack().then(() => refresh(conversation.jid))),
  );
}

export class Call {
  /** "preparing": the devices are being opened. "calling": proposed. "ringing": a device alerts the callee. */
  phase: "preparing" | "calling" | "ringing" | "answered" = "preparing";
  /** The callee is on another call. */
  isBusy = false;
  connectedAt?: number;
  session?: Session;
  microphone?: MediaStreamTrack;
  camera?: MediaStreamTrack;
  screen?: MediaStreamTrack;
  /** Of a caller that has sent no proposal: its Jingle requests, which wait for the user's answer. */
  waiting?: Element[];
  private relays: string[] = [];
  private timer = 0;
  private stopRinging = () => {};
  private endSharing = () => {};

  /** peer: a full JID, except in an outgoing call that no device has answered. */
  constructor(
    readonly id: string,
    public peer: string,
    readonly isOutgoing: boolean,
    public hasVideo: boolean,
  ) {
    Object.assign(calls, { current: this, problem: "" });
    changedNow();
  }

  get name(): string {
    return nameOf(bare(this.peer));
  }

  get isOffered(): boolean {
    return this.phase === "ringing" && !this.isOutgoing;
  }

  private get isOver(): boolean {
    return calls.current !== this;
  }

  signal(action: CallSignal["action"], reason?: string): void {
    sendSignal(this.peer, { id: this.id, action, hasVideo: this.hasVideo, reason });
  }

  /** A request that a lost session leaves without an answer may well have arrived. */
  private async request(action: string, xml: string): Promise<void> {
    const party = { "session-initiate": "initiator", "session-accept": "responder" }[action];
    const content = Stanza.unsafeXML(xml);
    await iq(
      "set",
      this.peer,
      party
        ? stx`<jingle xmlns="${NS.jingle}" action="${action}" sid="${this.id}" ${party}="${stream.jid}">${content}</jingle>`
        : stx`<jingle xmlns="${NS.jingle}" action="${action}" sid="${this.id}">${content}</jingle>`,
    ).catch((error: unknown) => {
      if (!(error instanceof NoAnswer)) throw error;
    });
  }

  private after(ms: number, action: () => void): void {
    clearTimeout(this.timer);
    this.timer = window.setTimeout(action, ms);
  }

  // ---- Devices

  private use(source: "microphone" | "camera" | "screen", track?: MediaStreamTrack): void {
    if (this.isOver) return track?.stop();
    if (track) {
      track.enabled = this[source]?.enabled ?? true;
      track.onended = () =>
        source === "microphone" ? void this.tryOpen(source) : this.use(source);
    }
    if (source === "screen") {
      this.endSharing();
      if (track) this.endSharing = beginSharing();
    }
    this[source]?.stop();
    this[source] = track;
    this.sendTracks();
  }

  private sendTracks(): void {
    this.session?.setTracks({ audio: this.microphone, video: this.screen ?? this.camera });
    changedNow();
  }

  async reopen(source: "microphone" | "camera"): Promise<void> {
    this.use(source, await openDevice(source === "camera" ? "video" : "audio"));
  }

  /** The call goes on without a device that cannot be opened. */
  private async tryOpen(source: "microphone" | "camera"): Promise<void> {
    if (this.isOver) return;
    await this.reopen(source).catch((error: unknown) => {
      this.use(source);
      toast(explain(error), true);
    });
  }

  toggleMicrophone(): void {
    if (this.microphone) this.microphone.enabled = !this.microphone.enabled;
    else report(this.reopen("microphone"));
    this.sendTracks();
  }

  async toggle(source: "camera" | "screen"): Promise<void> {
    if (this[source]) this.use(source);
    else this.use(source, await (source === "screen" ? openScreen() : openDevice("video")));
  }

  // ---- The start

  private async prepare(picture: Picture): Promise<void> {
    if (picture === "screen") await this.toggle(picture); // browsers allow it only right after the click
    const [{ Session }, iceServers] = await Promise.all([loadScript("call"), readIceServers()]);
    this.relays = iceServers.filter(({ credential }) => credential).map(({ urls }) => urls);
    if (site.isRelayOnly && this.relays.length === 0) throw new Refused(this.connectionProblem);
    await this.tryOpen("microphone");
    if (picture === "camera") await this.tryOpen(picture);
    if (this.isOver) return;
    const configuration = {
      iceServers,
      iceTransportPolicy: site.isRelayOnly ? "relay" : "all",
    } as const;
    this.session = new Session(this.isOutgoing ? "initiator" : "responder", configuration, {
      send: (action, xml) => this.request(action, xml),
      changed: () => {
        if (this.session?.isConnected) this.connectedAt ??= Date.now();
        changed();
      },
      videoRefused: () => {
        this.use("camera");
        this.use("screen");
        toast(t("The other client cannot add video to this call."), true);
      },
      failed: (reason, detail) => {
        console.info(reason, detail);
        this.hangUp(reason, this.explainEnd(reason));
      },
    });
    this.sendTracks();
  }

  async place(picture: Picture): Promise<void> {
    await this.prepare(picture).catch((error: unknown) => this.close(explain(error)));
    if (this.isOver) return;
    this.hasVideo = (this.camera ?? this.screen) !== undefined;
    this.phase = "calling";
    this.signal("propose");
    if (stateOf(this.peer)?.show !== "offline") this.stopRinging = ring(false);
    this.after(RING_MS, () => this.hangUp("timeout", t("{0} did not answer.", this.name)));
    changed();
  }

  /** A device of the callee alerts. */
  ringing(isBusy: boolean): void {
    this.phase = "ringing";
    this.isBusy ||= isBusy;
    this.stopRinging();
    if (!this.isBusy) this.stopRinging = ring(false);
    changed();
  }

  /** For an incoming call. Do Not Disturb leaves only the bar on the page. */
  alert(ms: number): void {
    this.phase = "ringing";
    this.after(ms, () => {
      alertMissedCall(bare(this.peer), this.id);
      if (this.waiting) this.hangUp("timeout");
      else this.close();
    });
    if (isSilenced()) return;
    this.stopRinging = ring(true);
    setTimeout(() => {
      if (!this.isOver && this.phase === "ringing") notifyOfCall(this.peer);
    }, NAME_MS);
  }

  /** After a failure the call still rings, so that the user can correct it or take another device. */
  async answer(wantsCamera: boolean): Promise<void> {
    if (this.phase !== "ringing") return;
    [this.phase, calls.problem] = ["preparing", ""];
    this.stopRinging();
    openConversation({ jid: bare(this.peer), kind: "chat" });
    try {
      await this.prepare(wantsCamera ? "camera" : undefined);
    } catch (error) {
      [this.phase, calls.problem] = ["ringing", explain(error)];
      return changed();
    }
    if (this.isOver) return;
    this.signal("proceed");
    this.begin();
    for (const request of this.waiting?.splice(0) ?? []) this.session!.receive(request);
    this.after(
      INITIATE_MS,
      () =>
        this.session!.isStarted ||
        this.close(t("The caller has left, or another device has the call.")),
    );
  }

  /** The callee has answered. */
  begin(): void {
    this.phase = "answered";
    this.silence();
    setOnCall(true);
    if (this.isOutgoing) this.session!.initiate();
    changed();
  }

  // ---- The end

  private get connectionProblem(): string {
    if (this.relays.length === 0)
      return t("The call has no network path, and no TURN server is set up.");
    return this.session?.hasRelay
      ? t("The call has no network path to {0}.", this.name)
      : t(
          "The TURN server cannot be reached, or refuses the login: {0}",
          this.relays.join(", "),
        );
  }

  /** Empty for an ordinary end. */
  explainEnd(reason = ""): string {
    if (reason === "connectivity-error" || reason === "failed-transport")
      return this.connectionProblem;
    return /error|failed|unsupported|incompatible/.test(reason)
      ? t("The call failed. The two apps may not work together.")
      : "";
  }

  private silence(): void {
    clearTimeout(this.timer);
    this.stopRinging();
    closeNotifications(CALL_TAG);
  }

  /** Ends the call without telling the other party. */
  close(problem = ""): void {
    if (this.isOver) return;
    calls.current = undefined;
    this.silence();
    this.session?.close();
    for (const track of [this.microphone, this.camera, this.screen]) track?.stop();
    this.endSharing();
    if (this.phase === "answered") setOnCall(false);
    const { next } = calls;
    calls.next = undefined;
    if (next) new Call(next.id, next.from, false, next.hasVideo).alert(next.until - Date.now());
    calls.problem = problem;
    changedNow();
  }

  /** Ends, cancels or declines the call. */
  hangUp(reason?: string, problem = ""): void {
    if (this.isOver) return;
    const isAnswered = this.phase === "answered";
    const condition =
      reason ?? (isAnswered ? "success" : this.isOutgoing ? "cancel" : "decline");
    if (isAnswered) this.finish(condition);
    else if (!this.isOutgoing) this.signal("reject", condition);
    else if (this.phase !== "preparing") this.signal("retract", condition);
    if (isAnswered || this.waiting)
      quietly(this.request("session-terminate", reasonOf(condition).toString()));
    this.close(problem);
  }

  /** Records the end in the history. A call that has been connected keeps its duration. */
  finish(condition: string): void {
    const isUnreached = condition === "connectivity-error" && !this.connectedAt;
    this.signal("finish", isUnreached ? "failed-transport" : condition);
  }
}

function notifyOfCall(from: string): void {
  const jid = bare(from);
  if (!document.hasFocus() || !mayPlay())
    void notify(
      { jid, kind: "chat" },
      { title: nameOf(jid), body: t("Incoming call"), tag: CALL_TAG, hasSound: true },
    );
}

/** It rings when the current call ends. */
export function holdCall(next: Waiting): void {
  calls.next = next;
  setTimeout(() => calls.next === next && dropWaiting(true), next.until - Date.now());
  changedNow();
  if (isSilenced()) return;
  if (mayPlay()) playSound();
  setTimeout(() => calls.next === next && notifyOfCall(next.from), NAME_MS);
}

export function dropWaiting(isMissed: boolean): void {
  if (isMissed) alertMissedCall(bare(calls.next!.from), calls.next!.id);
  calls.next = undefined;
  if (!calls.current?.isOffered) closeNotifications(CALL_TAG);
  changedNow();
}

export function declineWaiting(): void {
  sendSignal(calls.next!.from, { id: calls.next!.id, action: "reject", reason: "busy" });
  dropWaiting(false);
}

export function switchToWaiting(): void {
  calls.current?.hangUp();
  void calls.current?.answer(false);
}

export function placeCall(jid: string, picture: Picture): void {
  if (calls.current) toast(t("End the current call first."), true);
  else if (!stream.isConnected) toast(t("The server cannot be reached. Try again."), true);
  else void new Call(newId(), jid, true, picture !== undefined).place(picture);
}

/** Whether the user takes part in a call. One that only rings here may be answered elsewhere. */
export function isInCall(): boolean {
  return calls.current?.isOutgoing || calls.current?.phase === "answered";
}

/** Before the session ends. */
export function leaveCall(): void {
  calls.next = undefined;
  if (isInCall()) calls.current?.hangUp();
  else calls.current?.close();
}

addEventListener("pagehide", leaveCall); // precedes the stream's listener, which disconnects
addEventListener("beforeunload", (event) => isInCall() && event.preventDefault());
