// SPDX-License-Identifier: Apache-2.0
// A conversation's unread counts and last message: the server's entry (XEP-0430), and what has happened
// since. Where that is not enough, the summary says so, and the page asks the server again.
import { fold } from "./fold";
import { indexOf, isContent, type Item, ME } from "./item";

export interface Snapshot {
  /** Of the last row of the archive. */
  id?: string;
  /** The read position. */
  displayed?: string;
  unread: number;
  mentions: number;
  time: number;
  last?: Item;
}

export interface Summary {
  unread: number;
  mentions: number;
  time: number;
  last?: Item;
  /** What to publish as the read position once the user has seen everything. */
  newestId?: string;
  isInDoubt: boolean;
}

const SINCE_MAX = 200;
const WRITTEN: Item["kind"][] = ["text", "correction", "retraction", "reactions"];

function index(id: string | undefined): number {
  return indexOf(id) ?? 0;
}

export class Counter {
  private snapshot?: Snapshot;
  /** Archived items after the snapshot, in order. */
  private since: Item[] = [];
  /** The newest read position that the page knows. */
  private position = 0;
  /** Messages that the server does not count, because it has not archived them. */
  private unarchived = { count: 0, last: undefined as Item | undefined };
  private cached?: Summary;

  /** mentionsUser: undefined if only the server can tell. */
  constructor(
    private readonly isRoom: boolean,
    private readonly mentionsUser: (item: Item) => boolean | undefined,
  ) {}

  setSnapshot(snapshot: Snapshot): void {
    // Without a quorum a message is delivered first, and archived later.
    if (this.unarchived.last && this.unarchived.last.id === snapshot.last?.id)
      this.unarchived = { count: 0, last: undefined };
    this.snapshot = snapshot;
    this.since = this.since.filter(({ stanzaId }) => index(stanzaId) > index(snapshot.id));
    this.cached = undefined;
  }

  /** For a room that the server does not list: what the page has counted becomes the snapshot. */
  settle(): void {
    const { unread, mentions, time, last, newestId } = this.summary;
    this.setSnapshot({
      id: newestId,
      displayed: String(this.position),
      unread: unread - this.unarchived.count,
      mentions,
      time,
      last: last?.stanzaId ? last : undefined,
    });
  }

  add(item: Item): void {
    const own = indexOf(item.stanzaId);
    this.cached = undefined;
    if (own === undefined) {
      if (isContent(item))
        this.unarchived = {
          count: item.author === ME ? 0 : this.unarchived.count + 1,
          last: item,
        };
      return;
    }
    if (this.unarchived.last?.id === item.id) this.unarchived = { count: 0, last: undefined };
    if (
      own <= index(this.snapshot?.id) ||
      this.since.some(({ stanzaId }) => stanzaId === item.stanzaId)
    )
      return;
    this.since.splice(
      this.since.findLastIndex(({ stanzaId }) => index(stanzaId) < own) + 1,
      0,
      item,
    );
  }

  /** Positions only advance. Returns whether this one did. */
  read(id: string | undefined): boolean {
    const isNewer = index(id) > Math.max(this.position, index(this.snapshot?.displayed));
    if (isNewer) [this.position, this.cached] = [index(id), undefined];
    return isNewer;
  }

  /** The user has given up a message that could not be sent. */
  discard(id: string): void {
    if (this.unarchived.last?.id === id)
      [this.unarchived.last, this.cached] = [undefined, undefined];
  }

  readUnarchived(): void {
    if (this.unarchived.count > 0) [this.unarchived.count, this.cached] = [0, undefined];
  }

  /** After a lost session: the server may not have got the page's last position. */
  forgetPosition(): void {
    [this.position, this.cached] = [0, undefined];
  }

  get summary(): Summary {
    return (this.cached ??= this.summarize());
  }

  private lastMessage(base: Item | undefined): Item | undefined {
    const first =
      base?.kind === "correction"
        ? { ...base, kind: "text" as const, id: base.target ?? "", originId: undefined }
        : base;
    const archived = fold(
      first ? [first, ...this.since] : this.since,
      this.isRoom,
      false,
    ).findLast(({ kind }) => kind !== "subject");
    const { last } = this.unarchived;
    return last && (!archived || last.time >= archived.time) ? last : archived;
  }

  private summarize(): Summary {
    const { snapshot: base = { unread: 0, mentions: 0, time: 0 }, since } = this;
    // What the user sends marks all before it as read.
    const position = Math.max(
      this.position,
      index(base.displayed),
      index(
        since.findLast(({ author, kind }) => author === ME && WRITTEN.includes(kind))?.stanzaId,
      ),
    );
    const isBaseRead = position >= index(base.id);
    const messages = fold(since, this.isRoom, false);
    const unread = messages.filter(
      (one) => one.author !== ME && isContent(one) && index(one.stanzaId) > position,
    );
    const mentions = unread.map(({ original }) => this.mentionsUser(original));
    const retractsOlder = since.some(
      ({ kind, id }) =>
        kind === "retraction" &&
        !messages.some((one) => one.kind === "tombstone" && one.target === id),
    );
    const isPartlyRead = !isBaseRead && base.unread > 0 && position > index(base.displayed);
    return {
      unread: (isBaseRead ? 0 : base.unread) + unread.length + this.unarchived.count,
      mentions: (isBaseRead ? 0 : base.mentions) + mentions.filter(Boolean).length,
      time: Math.max(base.time, since.at(-1)?.time ?? 0, this.unarchived.last?.time ?? 0),
      last: this.lastMessage(base.last),
      newestId: since.at(-1)?.stanzaId ?? base.id,
      isInDoubt:
        !this.snapshot ||
        retractsOlder ||
        isPartlyRead ||
        mentions.includes(undefined) ||
        since.length > SINCE_MAX ||
        since.some(({ author, kind }) => author === ME && kind === "encrypted"), // only the server knows whether it had a payload
    };
  }
}
