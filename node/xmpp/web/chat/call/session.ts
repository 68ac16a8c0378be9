// SPDX-License-Identifier: Apache-2.0
// A Jingle RTP session (XEP-0166, XEP-0167) over an RTCPeerConnection. It is the entry of call.js.
//
// A session has one audio content, and at most one video content, which carries the camera or the screen.
// Jingle sends only changes, so the other party's contents are kept to build each whole description.
// A change of the video that fails is undone, and the call goes on.
import {
  fromCandidate,
  narrow,
  otherRole,
  type Role,
  toCandidate,
  toContents,
  toGroups,
  toNames,
  toSdp,
} from "./mapping";
import { all, first, fromElement, type Tag, tag, toXml } from "./tag";

declare const BUILD: string;
export const build = BUILD;

const CONNECT_MS = 30_000; // without a path for audio the call fails, and without one for video that is removed
const WATCH_MS = 500;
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
const isActive = (content: Tag) => first(content, "transport") !== undefined;
const setupOf = (content: Tag | undefined) =>
  first(first(content, "transport"), "fingerprint")?.attributes.setup;
const referenceTo = ({ attributes: { creator, name } }: Tag) =>
  tag("content", { creator, name });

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
  /** One for each media section, in their order. A rejected or removed one has no transport. */
  private remote: Tag[] = [];
  /** The other party's DTLS role in each content that is negotiated. */
  private readonly setups = new Map<string, string>();
  private readonly formerUfrags = new Set<string | undefined>();
  private candidates: RTCIceCandidateInit[] = [];
  private candidateCount = 0;
  private isBundled = false;
  private version = 0;
  /** The name of the content that this party has proposed to add. */
  private adding?: string;
  private queue = Promise.resolve();
  private timer = 0;
  /** Since when the path is missing; 0 while it is there. */
  private readonly downSince = { audio: 0, video: 0 };
  private mayRestart = false;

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
    connection.onconnectionstatechange = () => listener.changed();
  }

  /** Without BUNDLE each content has its own path, so the connection's state would depend on the video. */
  private hasPath(media: Media): boolean {
    const transport = this.transceiver(media)?.receiver.transport;
    return (
      transport?.state === "connected" &&
      ["connected", "completed"].includes(transport.iceTransport.state)
    );
  }

  get isConnected(): boolean {
    return this.hasPath("audio");
  }

  /** Whether session-initiate has been sent or accepted. */
  get isStarted(): boolean {
    return this.connection.localDescription !== null;
  }

  close(): void {
    clearInterval(this.timer);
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

  /** Returns whether the change has succeeded. If not, both descriptions are as before. */
  private async attempt(change: () => Promise<void>): Promise<boolean> {
    const [before, { video }] = [structuredClone(this.remote), this.received];
    try {
      await change();
      return true;
    } catch (error) {
      console.warn("A change of the call was undone:", error);
      [this.remote, this.received.video] = [before, video];
      if (this.connection.signalingState !== "stable")
        await this.connection
          .setLocalDescription({ type: "rollback" })
          .catch(() => this.connection.setRemoteDescription({ type: "rollback" }));
      return false;
    }
  }

  private named(name: string | null | undefined): Tag | undefined {
    return this.remote.find((one) => nameOf(one) === name && isActive(one));
  }

  private get remoteVideo(): Tag | undefined {
    return this.remote.find((one) => mediaOf(one) === "video" && isActive(one));
  }

  private watch(): void {
    this.downSince.audio = Date.now();
    this.timer = window.setInterval(() => {
      const { downSince, isConnected } = this;
      const now = Date.now();
      if (isConnected !== (downSince.audio === 0)) this.listener.changed();
      downSince.audio = isConnected ? 0 : downSince.audio || now;
      downSince.video =
        isConnected && this.remoteVideo && !this.hasPath("video") ? downSince.video || now : 0;
      const downMs = (media: Media) => now - (downSince[media] || now);
      this.mayRestart ||= isConnected && this.role === "initiator";
      if (downMs("audio") > CONNECT_MS) this.listener.failed("connectivity-error");
      if (downMs("audio") > RESTART_MS && this.mayRestart) {
        this.mayRestart = false;
        this.run(() => this.restartIce());
      }
      if (downMs("video") > CONNECT_MS) {
        downSince.video = 0;
        this.run(() => this.removeVideo(true));
      }
    }, WATCH_MS);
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
      content.attributes.creator = this.named(nameOf(content))?.attributes.creator ?? this.role;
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
      this.localContents(this.remote.filter(isActive).map(nameOf)).map((content) => ({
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
      const { audio, video } = this.tracks;
      this.connection.addTransceiver(audio ?? "audio", { streams: [this.stream] });
      if (video) this.connection.addTransceiver(video, { streams: [this.stream] });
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
    const usable = this.connection
      .getTransceivers()
      .filter(
        ({ receiver, direction, currentDirection }) =>
          receiver.track.kind === media && ![direction, currentDirection].includes("stopped"),
      );
    return usable.find(({ mid }) => mid !== null) ?? usable[0];
  }

  /** While an offer is open, this waits for the call that follows the answer. */
  private async applyTracks(): Promise<void> {
    if (this.setups.size === 0 || this.connection.signalingState !== "stable") return;
    await this.applyTrack("audio");
    if (!(await this.attempt(() => this.applyTrack("video")))) this.listener.videoRefused();
  }

  private async applyTrack(media: Media): Promise<void> {
    const [track, transceiver] = [this.tracks[media], this.transceiver(media)];
    const content = this.named(transceiver?.mid);
    if (!transceiver || !content)
      return track && media === "video" ? this.addVideo(track) : undefined;
    const { name, creator } = content.attributes;
    await transceiver.sender.replaceTrack(track ?? null);
    if (track && !transceiver.currentDirection?.startsWith("send")) {
      const senders = (content.attributes.senders =
        content.attributes.senders === "none" ? this.role : "both");
      await this.applyRemote("offer");
      this.send("content-modify", [tag("content", { creator, name, senders })]);
    }
    const isOff = !track?.enabled;
    if (isOff === this.announced.has(media)) return;
    this.announced[isOff ? "add" : "delete"](media);
    this.send("session-info", [
      tag(isOff ? "mute" : "unmute", {
        xmlns: "urn:xmpp:jingle:apps:rtp:info:1",
        creator,
        name,
      }),
    ]);
  }

  private async addVideo(track: MediaStreamTrack): Promise<void> {
    // A withdrawn offer leaves its transceiver. Chromium would give even a stopped one the new section.
    const added =
      this.transceiver("video") ??
      this.connection.addTransceiver("video", { streams: [this.stream] });
    await added.sender.replaceTrack(track);
    await this.connection.setLocalDescription();
    const name = (this.adding = added.mid!);
    const refused = () =>
      this.run(() => (this.adding === name ? this.withdrawVideo(true) : undefined));
    setTimeout(refused, ADD_MS);
    this.sendContents("content-add", [name], refused);
  }

  private async withdrawVideo(isRefused: boolean): Promise<void> {
    if (this.adding === undefined) return;
    this.adding = undefined;
    if (this.connection.signalingState !== "stable")
      await this.connection.setLocalDescription({ type: "rollback" });
    if (isRefused) this.listener.videoRefused();
  }

  private async removeVideo(tellsOther: boolean): Promise<void> {
    const video = this.remoteVideo;
    if (!video) return;
    if (tellsOther) this.send("content-remove", [referenceTo(video)]);
    if (this.tracks.video) this.listener.videoRefused();
    this.remote = this.remote.map((one) => (one === video ? narrow(one, undefined) : one));
    this.received.video = undefined;
    this.announced.delete("video");
    this.muted.delete("video");
    if (this.connection.signalingState === "stable")
      await this.attempt(() => this.applyRemote("offer"));
  }

  // ---- Receiving

  private narrowRemote(): void {
    const own = this.localContents();
    this.remote = this.remote.map((content) =>
      narrow(
        content,
        own.find((one) => nameOf(one) === nameOf(content)),
      ),
    );
  }

  /** A negotiated DTLS role never changes, and all contents of a bundle have the same. */
  private remoteSetup(content: Tag): string | undefined {
    return this.isBundled ? [...this.setups.values()][0] : this.setups.get(nameOf(content));
  }

  private async applyRemote(type: "offer" | "answer"): Promise<void> {
    const { connection, isBundled } = this;
    if (type === "answer") this.narrowRemote();
    const sdp = toSdp(this.remote, {
      author: otherRole(this.role),
      isBundled,
      version: ++this.version,
      setupOf: (content) =>
        this.remoteSetup(content) && (type === "offer" ? "actpass" : this.remoteSetup(content)),
    });
    await connection.setRemoteDescription({ type, sdp });
    if (type === "offer") {
      for (const transceiver of [this.transceiver("audio"), this.transceiver("video")]) {
        if (transceiver) transceiver.direction = "sendrecv";
        transceiver?.sender.setStreams(this.stream);
      }
      await connection.setLocalDescription();
      this.narrowRemote();
    }
    for (const content of this.remote.filter(
      (one) => isActive(one) && !this.setups.has(nameOf(one)),
    )) {
      const [own] = this.localContents([nameOf(content)]);
      const opens =
        type === "offer" ? setupOf(own) === "passive" : setupOf(content) === "active";
      this.setups.set(nameOf(content), opens ? "active" : "passive");
    }
  }

  private async receiveInitiate(contents: Tag[]): Promise<void> {
    this.remote = contents;
    await this.applyRemote("offer");
    this.sendContents("session-accept");
    await this.applyTracks();
  }

  private async receiveAddition(contents: Tag[]): Promise<void> {
    const [added] = contents;
    await this.withdrawVideo(false);
    const isAcceptable =
      this.setups.size > 0 &&
      contents.length === 1 &&
      mediaOf(added) === "video" &&
      !this.remoteVideo &&
      !this.remote.some((one) => nameOf(one) === nameOf(added!)) &&
      this.connection.signalingState === "stable";
    if (isAcceptable)
      await this.attempt(() => {
        // A new section takes the place of a rejected one (RFC 8829, 5.2.2).
        const free = this.remote.findIndex((one) => !isActive(one));
        this.remote[free < 0 ? this.remote.length : free] = added!;
        return this.applyRemote("offer");
      });
    if (isAcceptable && this.named(nameOf(added!)))
      this.sendContents("content-accept", [nameOf(added!)], () =>
        this.run(() => this.removeVideo(false)),
      );
    else this.send("content-reject", contents.map(referenceTo));
    await this.applyTracks();
  }

  /** A content that the answer lacks is rejected. */
  private async applyAnswer(contents: Tag[]): Promise<void> {
    const known = [
      ...this.remote,
      ...contents,
      ...this.localContents().map((one) => narrow(one, undefined)),
    ];
    this.remote = toNames(this.connection.localDescription!.sdp).map((name) =>
      known.find((one) => nameOf(one) === name)!,
    );
    await this.applyRemote("answer");
  }

  private async receiveAccept(contents: Tag[]): Promise<void> {
    if (this.setups.size > 0 || this.connection.signalingState !== "have-local-offer") return;
    const offersVideo = this.transceiver("video") !== undefined;
    await this.applyAnswer(contents);
    if (offersVideo && !this.remoteVideo) this.listener.videoRefused();
    await this.applyTracks();
  }

  private async receiveAdditionAnswer(contents: Tag[], isAccepted: boolean): Promise<void> {
    const answer = contents.find((one) => nameOf(one) === this.adding);
    // An acceptance may come after the page has given up.
    const unwanted = contents.filter((one) => isAccepted && !this.named(nameOf(one)));
    if (
      answer &&
      isAccepted &&
      (await this.attempt(() => this.applyAnswer([answer]))) &&
      this.remoteVideo
    )
      this.adding = undefined;
    else {
      if (unwanted.length > 0) this.send("content-remove", unwanted.map(referenceTo));
      if (answer) await this.withdrawVideo(true);
    }
    await this.applyTracks();
  }

  /** New credentials are an ICE restart, or the answer to one (XEP-0176, 5.9). */
  private async receiveCredentials(contents: Tag[]): Promise<void> {
    const replaced = [];
    for (const content of contents) {
      const known = first(this.named(nameOf(content)), "transport")?.attributes;
      const { ufrag, pwd } = first(content, "transport")?.attributes ?? {};
      if (!known || !pwd || ufrag === known.ufrag || this.formerUfrags.has(ufrag)) continue;
      replaced.push(known.ufrag);
      Object.assign(known, { ufrag, pwd });
    }
    if (replaced.length === 0) return;
    for (const ufrag of replaced) this.formerUfrags.add(ufrag);
    await this.withdrawVideo(false);
    const isOffer = this.connection.signalingState === "stable";
    await (isOffer ? this.applyRemote("offer") : this.applyAnswer([]));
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
      if (this.named(candidate.sdpMid))
        await this.connection.addIceCandidate(candidate).catch(() => {});
      else this.candidates.push(candidate);
    }
  }

  private async receiveSenders(contents: Tag[]): Promise<void> {
    for (const content of contents) {
      const known = this.named(nameOf(content));
      if (!known) continue;
      const next = (known.attributes.senders = content.attributes.senders);
      if (next === "none" || next === this.role) this.muted.add(mediaOf(known));
      else this.muted.delete(mediaOf(known));
    }
    if (this.setups.size > 0 && this.connection.signalingState === "stable")
      await this.attempt(() => this.applyRemote("offer"));
  }

  private receiveInfo({ name, attributes }: Tag): void {
    if (name !== "mute" && name !== "unmute") return;
    for (const content of this.remote.filter(isActive))
      if ((attributes.name ?? nameOf(content)) === nameOf(content))
        this.muted[name === "mute" ? "add" : "delete"](mediaOf(content));
  }

  /** Returns the error with which to answer the request, if any. */
  receive(element: Element): "tie-break" | "out-of-order" | "unsupported-info" | undefined {
    const jingle = fromElement(element);
    const { action = "" } = jingle.attributes;
    const contents = all(jingle, "content").slice(0, CONTENTS_MAX);
    const step = new Map<string, () => Promise<void> | void>([
      ["session-initiate", () => this.receiveInitiate(contents)],
      ["session-accept", () => this.receiveAccept(contents)],
      ["session-info", () => jingle.children.forEach((info) => this.receiveInfo(info))],
      ["transport-info", () => this.receiveCredentials(contents)],
      // If both parties add video at once, the initiator's request counts (XEP-0166, 7.2.16).
      ["content-add", () => (this.isWinningTie ? undefined : this.receiveAddition(contents))],
      ["content-accept", () => this.receiveAdditionAnswer(contents, true)],
      ["content-reject", () => this.receiveAdditionAnswer(contents, false)],
      ["content-modify", () => this.receiveSenders(contents)],
      [
        "content-remove",
        () =>
          contents.some((one) => this.named(nameOf(one)) === this.remoteVideo)
            ? this.removeVideo(false)
            : undefined,
      ],
    ]).get(action);
    if (!step) return "unsupported-info";
    if (action === "content-add" && this.isWinningTie) return "tie-break";
    if (action === "session-initiate" && (this.role === "initiator" || this.isStarted))
      return "out-of-order";
    if (action === "session-initiate") this.watch();
    if (action.startsWith("session-")) this.isBundled ||= first(jingle, "group") !== undefined;
    this.run(step);
    this.run(() => this.receiveCandidates(contents));
    return undefined;
  }

  private get isWinningTie(): boolean {
    return this.role === "initiator" && this.adding !== undefined;
  }
}
