// SPDX-License-Identifier: Apache-2.0
// An XMPP session that outlasts connections, nodes and reloads (XEP-0198). It lies below Converse,
// which sees one unbroken stream. Converse's own resumption drops its handlers and what is sent
// meanwhile, and does not resume a second time.
import { type Account, Refused, save, take } from "./account";
import { bare, child, parseXml } from "./converse";
import { authenticate, withFastToken } from "./sasl";
import { firstOf, xmppServers } from "./site";
import { Socket } from "./socket";

const SM = 'xmlns="urn:xmpp:sm:3"';
const IDLE_MS = 15_000; // then the node is asked for an acknowledgement
const ANSWER_MS = 5000; // then it counts as failed
const RETRY_MS = { first: 250, max: 10_000 };

interface Session {
  jid: string;
  id: string;
  received: number;
  acknowledged: number;
  unacknowledged: string[];
  /** Received messages and presence that Converse is not ready for. */
  held: string[];
  /** The messages that a lost session left unacknowledged. */
  toRepeat: string[];
}

export interface Listener {
  stanza(text: string): void;
  connected(isConnected: boolean): void;
  /** The session could not be resumed, and a new one has begun. */
  replaced(): void;
  refused(): void;
}

export class Stream {
  socket!: Socket;
  /** Whether the latest connection continued a session. */
  isResumed = false;
  private session = take<Session>("session");
  private listener?: Listener;
  private isReady = false;
  private isConnected = false;
  private isEnded = false;
  private isAwaitingAnswer = false;
  private timer = 0;
  private readonly repeated = new Set<string>();

  constructor(readonly account: Account, private readonly password?: string) {}

  get jid(): string {
    return this.session?.jid ?? this.account.jid;
  }

  /** One attempt at all servers. The one that has just failed comes last. */
  async connect(): Promise<void> {
    const last = (this.socket as Socket | undefined)?.server;
    const servers = xmppServers(this.account.profile).sort((a, b) => Number(a === last) - Number(b === last));
    const socket = (this.socket = await firstOf(servers, (server, signal) => Socket.open(server, this.account.jid, signal)));
    try {
      const old = this.session;
      const resume = old ? `<resume ${SM} previd="${old.id}" h="${old.received}"/>` : "";
      const success = await authenticate(socket, this.account, this.password, resume);
      const count = (child(success, "resumed") ?? child(success, "failed"))?.getAttribute("h");
      if (count) this.acknowledge(Number(count));
      this.isResumed = child(success, "resumed") !== undefined;
      socket.features = await socket.expect(["features"]);
      if (!this.isResumed) await this.bind();
      for (const text of this.session!.unacknowledged) socket.send(text);
      this.isConnected = true;
    } catch (error) {
      socket.close();
      throw error;
    }
  }

  /** Bind 2 would leave offline messages in the archive, where Converse does not look. */
  private async bind(): Promise<void> {
    const { socket, session: old } = this;
    const resource = old?.jid.replace(/.*\//, "") ?? `web-${crypto.randomUUID().slice(0, 8)}`;
    socket.send('<iq xmlns="jabber:client" type="set" id="bind"><bind xmlns="urn:ietf:params:xml:ns:xmpp-bind">' +
      `<resource>${resource}</resource></bind></iq>`);
    const jid = child(child(await socket.expect(["iq"]), "bind"), "jid")?.textContent;
    socket.send(`<enable ${SM} resume="true"/>`);
    const id = jid && (await socket.expect(["enabled", "failed"])).getAttribute("id");
    if (!jid || !id) throw new Error("the server opened no session");
    // Only once: the message itself may have ended the session.
    const lost = (old?.unacknowledged ?? []).filter((text) => text.startsWith("<message") && !this.repeated.has(text));
    const toRepeat = [...(old?.toRepeat ?? []), ...lost];
    this.session = { jid, id, received: 0, acknowledged: 0, unacknowledged: [], held: old?.held ?? [], toRepeat };
    this.isReady = false;
  }

  /** Saves the session for a reload. */
  keep(): void {
    if (!this.isEnded && this.session) save("session", this.session);
  }

  /** After the first connect(): reads and reconnects until the session ends. */
  async run(listener: Listener): Promise<void> {
    this.listener = listener;
    addEventListener("pagehide", () => {
      this.keep();
      this.isEnded = true;
      this.socket.close();
    });
    addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
    while (!this.isEnded) {
      this.requestAnswer();
      for (let text; (text = await this.socket.read().catch(() => undefined)) !== undefined && !this.isEnded; ) this.receive(text);
      clearTimeout(this.timer);
      this.isConnected = this.isAwaitingAnswer = false;
      if (!this.isEnded) await this.reconnect(listener);
    }
  }

  private async reconnect(listener: Listener): Promise<void> {
    listener.connected(false);
    for (let waitMs = RETRY_MS.first; !this.isEnded; waitMs = Math.min(waitMs * 2, RETRY_MS.max)) {
      try {
        await this.connect();
        listener.connected(true);
        if (!this.isResumed) listener.replaced();
        return;
      } catch (error) {
        if (error instanceof Refused) {
          this.isEnded = true;
          return listener.refused();
        }
      }
      await new Promise((resolve) => {
        setTimeout(resolve, waitMs * (0.5 + Math.random()));
        window.ononline = resolve;
      });
    }
  }

  private receive(text: string): void {
    const session = this.session!;
    const name = /^<([\w:]+)/.exec(text)?.[1] ?? "";
    this.isAwaitingAnswer = false;
    this.watch(IDLE_MS, () => this.requestAnswer());
    if (name === "r") this.socket.send(`<a ${SM} h="${session.received}"/>`);
    if (name === "a") this.acknowledge(Number(parseXml(text).getAttribute("h")));
    if (!["iq", "message", "presence"].includes(name)) return;
    session.received = (session.received + 1) >>> 0;
    if (this.isReady || name === "iq") this.listener?.stanza(text);
    else session.held.push(text);
    if (name === "presence" && session.toRepeat.length > 0) this.repeatInRoom(parseXml(text));
  }

  private acknowledge(count: number): void {
    const session = this.session!;
    session.unacknowledged.splice(0, (count - session.acknowledged) >>> 0);
    session.acknowledged = count;
  }

  private watch(ms: number, action: () => void): void {
    clearTimeout(this.timer);
    this.timer = window.setTimeout(action, ms);
  }

  private requestAnswer(): void {
    if (this.isAwaitingAnswer) return;
    this.isAwaitingAnswer = true;
    this.socket.send(`<r ${SM}/>`);
    this.watch(ANSWER_MS, () => this.socket.close());
  }

  send(text: string): void {
    if (!/^<(iq|message|presence)\b/.test(text)) return;
    this.session!.unacknowledged.push(text);
    if (!this.isConnected) return;
    this.socket.send(text);
    this.requestAnswer();
  }

  /** Converse can now handle messages and presence. */
  release(): void {
    this.isReady = true;
    for (const text of this.session!.held.splice(0)) this.listener?.stanza(text);
    this.repeat((message) => message.getAttribute("type") !== "groupchat");
  }

  private repeat(isDue: (message: Element) => boolean): void {
    const session = this.session!;
    const due = session.toRepeat.filter((text) => isDue(parseXml(text)));
    session.toRepeat = session.toRepeat.filter((text) => !due.includes(text));
    for (const text of due) {
      this.repeated.add(text);
      this.send(text);
    }
  }

  /** A room takes messages once it has confirmed the join. */
  private repeatInRoom(presence: Element): void {
    if (presence.hasAttribute("type") || !presence.querySelector("x > status[code='110']")) return;
    this.repeat((message) => message.getAttribute("to") === bare(presence.getAttribute("from") ?? ""));
  }

  /** Ends the session, and revokes its FAST token. */
  async end(): Promise<void> {
    this.isEnded = true;
    this.socket.send('<close xmlns="urn:ietf:params:xml:ns:xmpp-framing"/>');
    if (!this.account.fastToken) return;
    const socket = await Socket.open(this.socket.server, this.account.jid, new AbortController().signal);
    await withFastToken(socket, this.account, "", true).finally(() => socket.close());
  }
}
