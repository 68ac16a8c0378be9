// SPDX-License-Identifier: Apache-2.0
// A Jingle RTP session (XEP-0166, XEP-0167) over an RTCPeerConnection. It is the entry of call.js.
//
// A session has one audio content, and at most one video content, which carries the camera or the screen.
// Jingle sends only changes, so the other party's contents are kept to build each whole description.
import {
  fromCandidate,
  otherRole,
  type Role,
  toCandidate,
  toContents,
  toGroups,
  toSdp,
} from "./mapping";
import { all, first, fromElement, type Tag, tag, toXml } from "./tag";

declare const BUILD: string;
export const build = BUILD;

const CONNECT_MS = 30_000; // without a media path, then the call fails
const RESTART_MS = 4000; // without a media path, then the initiator restarts ICE
const ADD_MS = 30_000; // for the answer to content-add
const CONTENTS_MAX = 4;
const CANDIDATES_MAX = 500;

export type Media = "audio" | "video";

export interface Listener {
  /** Rejects if the other party answers with an error. */
  send(action: string, xml: string): Promise<unknown>;
  changed(): void;
  videoRefused(): void;
  failed(reason: "connectivity-error" | "failed-application", detail?: string): void;
}

const nameOf = (content: Tag) => content.attributes.name ?? "";
const mediaOf = (content: Tag | undefined) => first(content, "description")?.attributes.media;

export class Session {
  readonly received: Partial<Record<Media, MediaStreamTrack>> = {};
  /** What the other party has turned off. */
  readonly muted = new Set<string | undefined>();
  /** Whether a TURN server has allocated an address. */
  hasRelay = false;
  private readonly connection: RTCPeerConnection;
  private readonly stream = new MediaStream();
  private readonly tracks: Partial<Record<Media, MediaStreamTrack>> = {};
  /** What the other party knows to be turned off here. */
  private readonly announced = new Set<Media>();
  private readonly remote = new Map<string, Tag>();
  private readonly formerUfrags = new Set<string | undefined>();
  private candidates: RTCIceCandidateInit[] = [];
  private candidateCount = 0;
  private isBundled = false;
  private remoteSetup?: string;
  private version = 0;
  /** The name of the content that this party has proposed to add. */
  private adding?: string;
  private queue = Promise.resolve();
  private timers: number[] = [];

  constructor(
    private readonly role: Role,
    configuration: RTCConfiguration,
    private readonly listener: Listener,
  ) {
    const connection = (this.connection = new RTCPeerConnection(configuration));
    connection.ontrack = ({ track }) => {
      this.received[track.kind as Media] = track;
      listener.changed();
    };
    connection.onicecandidate = ({ candidate }) => {
      this.hasRelay ||= candidate?.type === "relay";
      if (candidate?.protocol === "udp") this.run(() => this.sendCandidate(candidate));
      if (!candidate && !this.hasRelay && configuration.iceTransportPolicy === "relay")
        listener.failed("connectivity-error");
    };
    connection.onconnectionstatechange = () => this.watch();
  }

  get isConnected(): boolean {
    return this.connection.connectionState === "connected";
  }

  /** Whether session-initiate has been sent or accepted. */
  get isStarted(): boolean {
    return this.connection.localDescription !== null;
  }

  close(): void {
    this.timers.forEach(clearTimeout);
    this.connection.close();
  }

  /** One step at a time. */
  private run(step: () => Promise<void> | void): void {
    const isOpen = () => this.connection.signalingState !== "closed";
    this.queue = this.queue
      .then(() => (isOpen() ? step() : undefined))
      .then(() => this.listener.changed())
      .catch(
        (error: Error) =>
          void (isOpen() && this.listener.failed("failed-application", error.message)),
      );
  }

  private watch(): void {
    if (this.isConnected) this.timers.splice(0).forEach(clearTimeout);
    else if (this.timers.length === 0) {
      this.timers.push(
        window.setTimeout(() => this.listener.failed("connectivity-error"), CONNECT_MS),
      );
      if (
        this.role === "initiator" &&
        ["disconnected", "failed"].includes(this.connection.connectionState)
      )
        this.timers.push(
          window.setTimeout(() => this.run(() => this.restartIce()), RESTART_MS),
        );
    }
    this.listener.changed();
  }

  // ---- Sending

  /** A lost request needs no handling: the call connects without it, or times out. */
  private send(
    action: string,
    children: Tag[],
    refused: (error: Error) => void = () => {},
  ): void {
    this.listener.send(action, children.map(toXml).join("")).catch(refused);
  }

  private localContents(names?: (string | null)[]): Tag[] {
    const contents = toContents(this.connection.localDescription?.sdp ?? "", this.role);
    for (const content of contents)
      content.attributes.creator =
        this.remote.get(nameOf(content))?.attributes.creator ?? this.role;
    return contents.filter((content) => names?.includes(nameOf(content)) ?? true);
  }

  private sendContents(
    action: string,
    names?: string[],
    refused = (error: Error) => this.listener.failed("failed-application", error.message),
  ): void {
    this.send(
      action,
      [...this.localContents(names), ...toGroups(this.connection.localDescription!.sdp)],
      refused,
    );
  }

  private sendCandidate({ candidate, sdpMid }: RTCIceCandidate): void {
    for (const content of this.localContents([sdpMid])) {
      const children = [toCandidate(candidate, `c${crypto.randomUUID().slice(0, 8)}`)];
      this.send("transport-info", [
        { ...content, children: [{ ...first(content, "transport")!, children }] },
      ]);
    }
  }

  private sendCredentials(): void {
    this.send(
      "transport-info",
      this.localContents().map((content) => ({
        ...content,
        children: all(content, "transport"),
      })),
    );
  }

  private async restartIce(): Promise<void> {
    if (this.connection.signalingState !== "stable") return;
    this.connection.restartIce();
    await this.connection.setLocalDescription();
    this.sendCredentials();
  }

  /** With the tracks that are set. */
  initiate(): void {
    this.watch();
    this.run(async () => {
      for (const track of [this.tracks.audio, this.tracks.video])
        if (track) this.connection.addTrack(track, this.stream);
      await this.connection.setLocalDescription();
      this.sendContents("session-initiate");
    });
  }

  /** Call it again when a track's `enabled` changes. */
  setTracks(tracks: typeof this.tracks): void {
    Object.assign(this.tracks, tracks);
    this.run(() => this.applyTracks());
  }

  private transceiver(media: Media): RTCRtpTransceiver | undefined {
    return this.connection
      .getTransceivers()
      .find(
        ({ receiver, direction }) => receiver.track.kind === media && direction !== "stopped",
      );
  }

  /** While an offer is open, this waits for the call that follows the answer. */
  private async applyTracks(): Promise<void> {
    if (!this.remoteSetup || this.connection.signalingState !== "stable") return;
    for (const media of ["audio", "video"] as const) {
      const [track, transceiver] = [this.tracks[media], this.transceiver(media)];
      const content = this.remote.get(transceiver?.mid ?? "");
      if (!transceiver || !content) {
        if (track && media === "video") await this.addVideo(track);
        continue;
      }
      const { name, creator } = content.attributes;
      await transceiver.sender.replaceTrack(track ?? null);
      if (track && !transceiver.currentDirection?.startsWith("send")) {
        content.attributes.senders = "both";
        this.send("content-modify", [tag("content", content.attributes)]);
        await this.applyRemote("offer");
      }
      const isOff = !track?.enabled;
      if (isOff === this.announced.has(media)) continue;
      this.announced[isOff ? "add" : "delete"](media);
      this.send("session-info", [
        tag(isOff ? "mute" : "unmute", {
          xmlns: "urn:xmpp:jingle:apps:rtp:info:1",
          creator,
          name,
        }),
      ]);
    }
  }

  private async addVideo(track: MediaStreamTrack): Promise<void> {
    if ([...this.remote.values()].some((content) => mediaOf(content) === "video"))
      return this.listener.videoRefused();
    this.connection.addTransceiver(track, { streams: [this.stream] });
    await this.connection.setLocalDescription();
    const name = (this.adding = this.transceiver("video")!.mid!);
    const refused = () =>
      this.run(() => (this.adding === name ? this.withdrawVideo(true) : undefined));
    setTimeout(refused, ADD_MS);
    this.sendContents("content-add", [name], refused);
  }

  private async withdrawVideo(isRefused: boolean): Promise<void> {
    if (this.adding === undefined) return;
    this.adding = undefined;
    await this.connection.setLocalDescription({ type: "rollback" });
    this.transceiver("video")?.stop();
    if (isRefused) this.listener.videoRefused();
  }

  // ---- Receiving

  private async applyRemote(type: "offer" | "answer"): Promise<void> {
    const { connection, isBundled, remoteSetup } = this;
    const sdp = toSdp([...this.remote.values()], {
      author: otherRole(this.role),
      isBundled,
      version: ++this.version,
      setup: remoteSetup && (type === "offer" ? "actpass" : remoteSetup),
    });
    await connection.setRemoteDescription({ type, sdp });
    if (type === "offer") {
      for (const transceiver of [this.transceiver("audio"), this.transceiver("video")]) {
        if (transceiver) transceiver.direction = "sendrecv";
        transceiver?.sender.setStreams(this.stream);
      }
      await connection.setLocalDescription();
    }
    const isActive =
      type === "offer"
        ? connection.localDescription!.sdp.includes("a=setup:passive")
        : sdp.includes("a=setup:active");
    this.remoteSetup ??= isActive ? "active" : "passive";
  }

  private async receiveOffer(contents: Tag[], reply: string): Promise<void> {
    await this.withdrawVideo(false);
    const isNew = (content: Tag) =>
      !this.remote.has(nameOf(content)) && mediaOf(content) === "video";
    if (this.remoteSetup && (this.transceiver("video") || !contents.every(isNew)))
      return this.send(
        "content-reject",
        contents.map(({ attributes }) => tag("content", attributes)),
      );
    for (const content of contents) this.remote.set(nameOf(content), content);
    await this.applyRemote("offer");
    this.sendContents(reply, contents.map(nameOf));
    await this.applyTracks();
  }

  /** A content that the answer lacks is rejected. */
  private async receiveAnswer(contents: Tag[]): Promise<void> {
    if (this.connection.signalingState !== "have-local-offer") return;
    for (const own of this.localContents().filter((one) => !this.remote.has(nameOf(one))))
      this.remote.set(
        nameOf(own),
        contents.find((one) => nameOf(one) === nameOf(own)) ?? {
          ...own,
          children: all(own, "description"),
        },
      );
    this.adding = undefined;
    await this.applyRemote("answer");
    await this.applyTracks();
  }

  /** New credentials are an ICE restart, or the answer to one (XEP-0176, 5.9). */
  private async receiveCredentials(contents: Tag[]): Promise<void> {
    const replaced = [];
    for (const content of contents) {
      const known = first(this.remote.get(nameOf(content)), "transport")?.attributes;
      const { ufrag, pwd } = first(content, "transport")?.attributes ?? {};
      if (!known || !pwd || ufrag === known.ufrag || this.formerUfrags.has(ufrag)) continue;
      replaced.push(known.ufrag);
      Object.assign(known, { ufrag, pwd });
    }
    if (replaced.length === 0) return;
    for (const ufrag of replaced) this.formerUfrags.add(ufrag);
    await this.withdrawVideo(false);
    const isOffer = this.connection.signalingState === "stable";
    await this.applyRemote(isOffer ? "offer" : "answer");
    if (isOffer) this.sendCredentials();
    await this.applyTracks();
  }

  /** Candidates may precede their content. The browser refuses those that it cannot use. */
  private async receiveCandidates(contents: Tag[]): Promise<void> {
    for (const content of contents)
      for (const candidate of all(first(content, "transport"), "candidate"))
        if (this.candidateCount++ < CANDIDATES_MAX)
          this.candidates.push({
            sdpMid: nameOf(content),
            candidate: fromCandidate(candidate),
          });
    for (const candidate of this.candidates.splice(0)) {
      if (this.remote.has(candidate.sdpMid!))
        await this.connection.addIceCandidate(candidate).catch(() => {});
      else this.candidates.push(candidate);
    }
  }

  private async receiveSenders(contents: Tag[], senders?: string): Promise<void> {
    for (const content of contents) {
      const known = this.remote.get(nameOf(content));
      if (!known) continue;
      const next = (known.attributes.senders = senders ?? content.attributes.senders);
      if (next === "none" || next === this.role) this.muted.add(mediaOf(known));
      else this.muted.delete(mediaOf(known));
    }
    if (this.remoteSetup && this.connection.signalingState === "stable")
      await this.applyRemote("offer");
  }

  private receiveInfo({ name, attributes }: Tag): void {
    if (name !== "mute" && name !== "unmute") return;
    for (const [key, content] of this.remote)
      if ((attributes.name ?? key) === key)
        this.muted[name === "mute" ? "add" : "delete"](mediaOf(content));
  }

  /** Returns the error with which to answer the request, if any. */
  receive(element: Element): "tie-break" | "out-of-order" | "unsupported-info" | undefined {
    const jingle = fromElement(element);
    const { action = "" } = jingle.attributes;
    const contents = all(jingle, "content").slice(0, CONTENTS_MAX);
    const step = new Map<string, () => Promise<void> | void>([
      ["session-initiate", () => this.receiveOffer(contents, "session-accept")],
      ["session-accept", () => this.receiveAnswer(contents)],
      ["session-info", () => jingle.children.forEach((info) => this.receiveInfo(info))],
      ["transport-info", () => this.receiveCredentials(contents)],
      // If both parties add video at once, the initiator's request counts (XEP-0166, 7.2.16).
      [
        "content-add",
        () => (this.isWinningTie ? undefined : this.receiveOffer(contents, "content-accept")),
      ],
      ["content-accept", () => this.receiveAnswer(contents)],
      ["content-reject", () => this.withdrawVideo(true)],
      ["content-modify", () => this.receiveSenders(contents)],
      ["content-remove", () => this.receiveSenders(contents, "none")],
    ]).get(action);
    if (!step) return "unsupported-info";
    if (action === "content-add" && this.isWinningTie) return "tie-break";
    if (action === "session-initiate" && (this.role === "initiator" || this.isStarted))
      return "out-of-order";
    if (action === "session-initiate") this.watch();
    this.isBundled ||= first(jingle, "group") !== undefined;
    this.run(step);
    this.run(() => this.receiveCandidates(contents));
    return undefined;
  }

  private get isWinningTie(): boolean {
    return this.role === "initiator" && this.adding !== undefined;
  }
}
