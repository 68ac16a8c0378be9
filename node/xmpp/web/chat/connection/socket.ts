// SPDX-License-Identifier: Apache-2.0
// One WebSocket to one node (RFC 7395), read element by element.
import { parseXml, Strophe } from "./xml";

const OPEN_MS = 5000;

export class Socket {
  features!: Element;
  private readonly socket: WebSocket;
  private readonly queue: string[] = [];
  private isClosed = false;
  private wake = () => {};

  private constructor(
    readonly server: string,
    readonly jid: string,
  ) {
    this.socket = new WebSocket(`wss://${server}/xmpp-websocket`, "xmpp");
    this.socket.onclose = () => this.close();
    this.socket.onmessage = ({ data }: MessageEvent<string>) => {
      this.queue.push(data);
      this.wake();
    };
  }

  /** Resolves once the stream's features have arrived. */
  static async open(server: string, jid: string, signal: AbortSignal): Promise<Socket> {
    const self = new Socket(server, jid);
    const [to, from] = [jid.replace(/.*@/, ""), jid].map((text) => Strophe.xmlescape(text));
    signal.onabort = () => self.close();
    self.socket.onopen = () =>
      self.send(
        `<open xmlns="urn:ietf:params:xml:ns:xmpp-framing" version="1.0" to="${to}" from="${from}"/>`,
      );
    self.features = await self.expect(["features", "error"], OPEN_MS);
    if (
      self.features.localName === "error" &&
      !self.features.querySelector("host-unknown, invalid-from")
    ) {
      self.close();
      throw new Error(`${server} does not accept clients`);
    }
    return self;
  }

  send(text: string): void {
    if (this.socket.readyState === WebSocket.OPEN) this.socket.send(text);
  }

  /** The session stays resumable. */
  close(): void {
    this.isClosed = true;
    this.socket.close();
    this.wake();
  }

  /** The next element's text. Rejects at the end of the connection. */
  async read(): Promise<string> {
    while (this.queue.length === 0 && !this.isClosed)
      await new Promise<void>((resolve) => (this.wake = resolve));
    const text = this.queue.shift();
    if (text === undefined || /^<close[ />]/.test(text)) {
      this.close();
      throw new Error(`the connection to ${this.server} ended`);
    }
    return text;
  }

  /** Skips to the next element with one of these names. Closes if that takes too long. */
  async expect(names: string[], limitMs = 15_000): Promise<Element> {
    const timer = setTimeout(() => this.close(), limitMs);
    try {
      for (;;) {
        const element = parseXml(await this.read());
        if (names.includes(element.localName)) return element;
      }
    } finally {
      clearTimeout(timer);
    }
  }
}
