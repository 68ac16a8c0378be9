// SPDX-License-Identifier: Apache-2.0
// An XMPP session that outlasts connections and nodes (XEP-0198). Strophe's Connection is not used: it
// has neither SASL2 nor FAST, and knows only one server.
import { resourceOf } from "../model/jid";
import { type Account, Refused, save, take } from "./account";
import { AccessEnded, authenticate, withFastToken } from "./sasl";
import { firstOf, xmppServers } from "./site";
import { Socket } from "./socket";
import { child, NS, parseXml, stx } from "./xml";

const SM = 'xmlns="urn:xmpp:sm:3"';
const IDLE_MS = 15_000; // then the node is asked for an acknowledgement
const ANSWER_MS = 5000; // then it counts as failed
const ASK_AGAIN_MS = 300; // while a stanza is not acknowledged
const RETRY_MS = { first: 250, max: 10_000 };

interface Session {
  jid: string;
  id: string;
  received: number;
  acknowledged: number;
  unacknowledged: { text: string; done?: () => void }[];
}

export interface Listener {
  stanza(stanza: Element): void;
  /** `isConnected` or `unreachable` has changed. */
  changed(): void;
  /** A session has begun: the first, or one in place of a session that could not be resumed. */
  started(): void;
  resumed(): void;
  refused(error: Refused): void;
  /** The last chance to send. */
  closing(): void;
}

export class Stream {
  socket!: Socket;
  isConnected = false;
  /** The servers of the last attempt to reconnect, if none answered. */
  unreachable: string[] = [];
  /** Ends the pause between two attempts. */
  retry = () => {};
  private session?: Session;
  /** A reload takes over its predecessor's resource, so contacts see no gap in presence. */
  private resource = take<string>("resource") ?? `web-${crypto.randomUUID().slice(0, 8)}`;
  private isEnded = false;
  private isAwaitingAnswer = false;
  private isAckRequested = false;
  /** A message was sent after the request, which therefore does not cover it. */
  private isAckDue = false;
  private timer = 0;

  constructor(
    readonly account: Account,
    private readonly password?: string,
  ) {}

  get jid(): string {
    return this.session?.jid ?? this.account.jid;
  }

  /** One attempt at all servers; the one that has just failed comes last. Returns whether the session was resumed. */
  async connect(): Promise<boolean> {
    const last = (this.socket as Socket | undefined)?.server;
    const servers = xmppServers(this.account.profile).sort(
      (a, b) => Number(a === last) - Number(b === last),
    );
    const socket = await firstOf(servers, (server, signal) =>
      Socket.open(server, this.account.jid, signal),
    ).catch((error: unknown) => {
      this.unreachable = servers;
      throw error;
    });
    this.socket = socket;
    this.unreachable = [];
    try {
      const old = this.session;
      const resume = old ? `<resume ${SM} previd="${old.id}" h="${old.received}"/>` : "";
      const success = await authenticate(socket, this.account, this.password, resume);
      const count = (child(success, "resumed") ?? child(success, "failed"))?.getAttribute("h");
      if (count) this.acknowledge(Number(count));
      const isResumed = child(success, "resumed") !== undefined;
      socket.features = await socket.expect(["features"]);
      if (!isResumed) await this.bind();
      for (const { text } of this.session!.unacknowledged) socket.send(text);
      this.isConnected = true;
      return isResumed;
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  /** Not Bind 2, which would choose another resource. */
  private async bind(): Promise<void> {
    const { socket } = this;
    socket.send(
      stx`<iq xmlns="jabber:client" type="set" id="bind"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind"><resource>${
        this.resource
      }</resource></bind></iq>`.toString(),
    );
    const jid = child(child(await socket.expect(["iq"]), "bind"), "jid")?.textContent;
    socket.send(`<enable ${SM} resume="true"/>`);
    const id = jid && (await socket.expect(["enabled", "failed"])).getAttribute("id");
    if (!jid || !id) throw new Error("the server opened no session");
    this.resource = resourceOf(jid);
    this.session = { jid, id, received: 0, acknowledged: 0, unacknowledged: [] };
  }

  /** After the first connect(): reads and reconnects until the session ends. */
  async run(listener: Listener): Promise<void> {
    addEventListener("pagehide", () => {
      if (!this.isEnded) save("resource", this.resource);
      if (!this.isEnded && this.isConnected) {
        // No later page can resume the session. The server keeps it for a few seconds, for a reload.
        this.socket.send(`<a ${SM} h="${this.session!.received}"/>`);
        this.send(
          `<iq xmlns="jabber:client" type="set" id="closing"><closing xmlns="${NS.session}"/></iq>`,
        );
        listener.closing();
      }
      this.isEnded = true;
      this.socket.close();
    });
    addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
    for (const event of ["online", "focus"])
      addEventListener(event, () => (this.isConnected ? this.requestAnswer() : this.retry()));
    listener.started();
    while (!this.isEnded) {
      this.requestAnswer();
      for (
        let text;
        (text = await this.socket.read().catch(() => undefined)) !== undefined && !this.isEnded;
      )
        this.receive(text, listener);
      clearTimeout(this.timer);
      this.isConnected = this.isAwaitingAnswer = this.isAckRequested = false;
      await this.reconnect(listener);
    }
  }

  private async reconnect(listener: Listener): Promise<void> {
    for (
      let waitMs = RETRY_MS.first;
      !this.isEnded;
      waitMs = Math.min(waitMs * 2, RETRY_MS.max)
    ) {
      listener.changed();
      try {
        if (await this.connect()) listener.resumed();
        else listener.started();
        return listener.changed();
      } catch (error) {
        if (error instanceof Refused) {
          this.isEnded = true;
          return listener.refused(error);
        }
      }
      listener.changed();
      await new Promise<void>((resolve) => {
        setTimeout(resolve, waitMs * (0.5 + Math.random()));
        this.retry = resolve;
      });
    }
  }

  private receive(text: string, listener: Listener): void {
    const session = this.session!;
    const name = /^<([\w:]+)/.exec(text)?.[1] ?? "";
    if (name.endsWith("error") && /guest.{1,6}s access has ended/.test(text)) {
      this.isEnded = true;
      return listener.refused(new AccessEnded());
    }
    if (name === "r") this.socket.send(`<a ${SM} h="${session.received}"/>`);
    if (name === "a") {
      this.isAckRequested = false;
      this.acknowledge(Number(parseXml(text).getAttribute("h")));
    }
    // A burst sets the timer once.
    if (this.isAwaitingAnswer || name === "a")
      this.watch(session.unacknowledged.some(({ done }) => done) ? ASK_AGAIN_MS : IDLE_MS, () =>
        this.requestAnswer(),
      );
    this.isAwaitingAnswer = false;
    if (name === "a" && this.isAckDue) this.requestAnswer();
    if (!["iq", "message", "presence"].includes(name)) return;
    session.received = (session.received + 1) >>> 0;
    try {
      listener.stanza(parseXml(text));
    } catch (error) {
      reportError(error); // one stanza must not end the session
    }
  }

  private acknowledge(count: number): void {
    const session = this.session!;
    const confirmed = session.unacknowledged.splice(0, (count - session.acknowledged) >>> 0);
    session.acknowledged = count;
    for (const { done } of confirmed) done?.();
  }

  private watch(ms: number, action: () => void): void {
    clearTimeout(this.timer);
    this.timer = window.setTimeout(action, ms);
  }

  private requestAnswer(): void {
    if (this.isAwaitingAnswer || !this.isConnected) return;
    this.isAwaitingAnswer = this.isAckRequested = true;
    this.isAckDue = false;
    this.socket.send(`<r ${SM}/>`);
    this.watch(ANSWER_MS, () => this.socket.close());
  }

  /** done: called when the server has acknowledged the stanza, and never if the session is lost before. */
  send(stanza: string, done?: () => void): void {
    const text = stanza.replace(/[\v\f]/g, "\n").replace(/[^\t\n\r\x20-\ufffd]/g, ""); // XML forbids the others
    this.session!.unacknowledged.push({ text, done });
    if (!this.isConnected) return;
    this.socket.send(text);
    this.isAckDue ||= done !== undefined;
    if (!this.isAckRequested) this.requestAnswer();
  }

  /** Ends the session, and revokes its FAST token. */
  async end(): Promise<void> {
    this.isEnded = true;
    this.socket.send('<close xmlns="urn:ietf:params:xml:ns:xmpp-framing"/>');
    if (!this.account.fastToken) return;
    const socket = await Socket.open(
      this.socket.server,
      this.account.jid,
      new AbortController().signal,
    );
    await withFastToken(socket, this.account, "", true).finally(() => socket.close());
  }
}
