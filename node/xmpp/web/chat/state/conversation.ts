// SPDX-License-Identifier: Apache-2.0
// A conversation, and the reading of its archive.
import { t } from "../i18n";
import { Counter } from "../model/counter";
import type { Message } from "../model/fold";
import { indexOf, type Item, ME } from "../model/item";
import { bare, isGuestAddress, localOf, resourceOf } from "../model/jid";
import type { Chosen } from "../model/mentions";
import { type Page, Timeline } from "../model/timeline";
import { readOne, readPage } from "./archive";
import { explain, hasCondition, isTemporary, me, sessionNumber } from "./client";
import { hasOutcome } from "./outcomes";
import type { Address, Kind } from "./parse";
import { nameOf } from "./people";
import { type Room, roomOf } from "./room";
import { changed } from "./store";

const CONTEXT = 25; // messages on each side of a search result
const REVISED_MAX = 1000;

/** Numbers the live edits and retractions of all conversations. */
export let revisionNumber = 0;

export interface Writing {
  text: string;
  mentioned: Chosen[];
}

export interface Draft extends Writing {
  files: File[];
  /** The names of the files that a reload has dropped. */
  lostFiles: string[];
  /** The message that the draft replies to. */
  replyTo?: Item;
  /** While a message is edited, the rest of the draft waits. */
  edit?: Writing & { message: Item };
}

/** What the user has chosen for a conversation. The server's list has it. */
export interface Options {
  isMuted: boolean;
  isFavourite: boolean;
  /** Which of a room's messages notify; empty for the default. */
  notify: "" | "all" | "mentions";
  /** Marked as unread, perhaps at a stanza ID. */
  isMarked: boolean;
  markedId: string;
}

export class Conversation implements Address, Options {
  readonly timeline: Timeline;
  readonly counter: Counter;
  readonly room?: Room;
  /** A room's name in the list. */
  name = "";
  isListed = false;
  isMuted = false;
  isFavourite = false;
  notify: Options["notify"] = "";
  isMarked = false;
  markedId = "";
  /** A small private room. */
  isGroupChat = false;
  /** The user is in the room through a team, and cannot leave. */
  isTeam = false;
  affiliation = "";
  draft: Draft = { text: "", files: [], lostFiles: [], mentioned: [] };
  /** Those who are typing, with the timers that end it. */
  readonly typing = new Map<string, { item: Item; timer: number }>();
  /** The IDs of the last own messages that the other side has received and read. */
  readonly seen = { received: "", displayed: "" };
  /** The other side's read position, as far as the server tells it. */
  readByContact = "";
  /** "New messages" stands before this one. */
  divider?: Item;
  /** Counts the loads after which the view is placed anew. Nothing counts as seen meanwhile. */
  placing = 0;
  /** The user has jumped to a message, perhaps past unread ones. */
  hasJumped = false;
  /** Counts the mentions in the live stream. */
  mentionArrivals = 0;
  /** Counts the edits and withdrawals in the live stream, also of messages that are not loaded. */
  revisions = 0;
  /** The newest of those. */
  revised: { item: Item; number: number }[] = [];
  /** By the stanza ID of a reply whose page lacks the quoted message: how the request for that stands. */
  private readonly quoted = new Map<string, "asked" | "answered" | "failed">();
  /** The stanza ID that a search result leads to. */
  target?: string;
  /** Why the archive could not be read. */
  problem = "";
  isLoading = false;
  /** The session in which the timeline was read. In a later one it may lack messages. */
  private session = 0;
  private queue = Promise.resolve();

  constructor(
    readonly jid: string,
    readonly kind: Kind,
  ) {
    this.room = kind === "room" ? roomOf(jid) : undefined;
    this.timeline = new Timeline(kind === "room", (id) => hasOutcome(id, "returned"));
    this.counter = new Counter(kind === "room");
  }

  get title(): string {
    if (this.room) return this.room.info?.name || this.name || localOf(this.jid);
    if (this.kind === "private")
      return t("{0} in {1}", resourceOf(this.jid), localOf(bare(this.jid)));
    return this.jid === me ? t("{0} (you)", nameOf(me)) : nameOf(this.jid);
  }

  get isCurrent(): boolean {
    return this.session === sessionNumber;
  }

  addRevision(item: Item): void {
    if (item.kind !== "correction" && item.kind !== "retraction") return;
    this.revisions++;
    this.revised = [...this.revised.slice(-REVISED_MAX), { item, number: ++revisionNumber }];
  }

  /**
   * For a reply whose original is not among the items. Its own copy of the text may have been edited or
   * retracted since, so that is shown only where no archive can tell.
   */
  quoteOf({ stanzaId, reply, isPresent }: Message): "copy" | "unknown" | "gone" {
    const state = this.quoted.get(stanzaId ?? "");
    // In a migrated or a foreign room, the ID may be another archive's.
    const isOurs =
      !this.room ||
      (this.room.isLocal && (indexOf(reply!.id) ?? Infinity) < (indexOf(stanzaId) ?? 0));
    if (!stanzaId || state === "failed") return "copy";
    if (isPresent || state === "answered") return isOurs ? "gone" : "copy";
    if (!state) void this.readQuoted(stanzaId, reply!.id);
    return "unknown";
  }

  /** A room's reply names a stanza ID, for which any archive can be asked. */
  private async readQuoted(stanzaId: string, quotedId: string): Promise<void> {
    this.quoted.set(stanzaId, "asked");
    try {
      const { items, related } = await readOne(this, this.room ? quotedId : stanzaId);
      this.timeline.addRelated([...items, ...related]);
      this.quoted.set(stanzaId, this.room || items[0]?.isPresent ? "answered" : "failed");
    } catch (error) {
      if (isTemporary(error)) return; // the next load asks again
      this.quoted.set(stanzaId, "failed");
      this.timeline.invalidate();
    }
    changed();
  }

  /** The live stream had a hole. */
  markStale(): void {
    this.session = 0;
  }

  /** One query at a time, each with the timeline as the one before has left it. */
  private run(action: () => Promise<void>): Promise<void> {
    return (this.queue = this.queue.then(async () => {
      const session = sessionNumber;
      [this.isLoading, this.problem] = [true, ""];
      await action().catch((error: unknown) => {
        if (session === sessionNumber) this.problem = explain(error);
      });
      this.isLoading = false;
      changed();
    }));
  }

  /** The last page, or else the pages around the message `id`. */
  private async readLatest(id?: string): Promise<void> {
    const session = sessionNumber;
    const orNothing = (error: unknown): Required<Page> => {
      // There is no archive, so the live stream is all; or that message has expired.
      if (
        hasCondition(
          error,
          "service-unavailable",
          "feature-not-implemented",
          "item-not-found",
          "forbidden",
        )
      )
        return { items: [], related: [], isComplete: true };
      throw error;
    };
    const latest = await readPage(this, { before: "" }).catch(orNothing);
    if (!id || latest.isComplete || latest.items.some(({ stanzaId }) => stanzaId === id))
      this.timeline.showLatest(latest);
    else {
      const older = await readPage(this, { before: id }, CONTEXT).catch(orNothing);
      const newer = await readPage(this, { after: older.items.at(-1)?.stanzaId ?? "" });
      this.timeline.show(
        [...older.items, ...newer.items],
        !older.isComplete,
        !newer.isComplete,
        [...older.related, ...newer.related],
      );
    }
    this.quoted.clear();
    this.session = session;
  }

  /** Unless the timeline already has that message, or without one reaches the present. */
  loadAt(id?: string): Promise<void> {
    return this.run(async () => {
      if (!this.isCurrent || (id ? !this.timeline.has(id) : this.timeline.hasNewer))
        await this.readLatest(id);
    });
  }

  /** Returns the page's items. The message at the edge may have expired meanwhile. */
  private async extend(isOlder: boolean): Promise<Item[]> {
    const { timeline } = this;
    const { generation, firstId, lastId } = timeline;
    const page =
      firstId &&
      lastId &&
      (await readPage(this, isOlder ? { before: firstId } : { after: lastId }).catch(
        (error: unknown) => {
          if (!hasCondition(error, "item-not-found")) throw error;
        },
      ));
    if (!page) await this.readLatest();
    else if (generation === timeline.generation)
      timeline[isOlder ? "addOlder" : "addNewer"](page);
    return page ? page.items : [];
  }

  loadMore(isOlder: boolean): void {
    if (this.isLoading || this.problem) return;
    this.isLoading = true;
    void this.run(async () => void (await this.extend(isOlder)));
  }

  /** A sender is not told the stanza ID of a chat message, and so its place among the others. */
  readBack(): Promise<void> {
    return this.run(async () => {
      if (!this.isCurrent || this.timeline.hasNewer) return;
      for (let items; (items = await this.extend(false)).length > 0;) {
        for (const item of items) if (item.author === ME) this.counter.add(item);
        if (items.length < CONTEXT) break;
      }
    });
  }

  showContext(item: Item): Promise<void> {
    const id = (this.target = item.stanzaId!);
    return this.run(async () => {
      const session = sessionNumber;
      const [older, own, newer] = await Promise.all([
        readPage(this, { before: id }, CONTEXT),
        readOne(this, id).catch(() => undefined), // another server may not know the field
        readPage(this, { after: id }, CONTEXT),
      ]);
      const [found = item] = own?.items ?? [];
      const isStray = // a correction whose original is unknown
        found.kind === "correction" &&
        !older.items.some((one) => one.id === found.target && one.author === found.author);
      this.timeline.show(
        [...older.items, isStray ? { ...found, kind: "text" } : found, ...newer.items],
        !older.isComplete,
        !newer.isComplete,
        [...older.related, ...(own?.related ?? []), ...newer.related],
      );
      this.target =
        this.timeline.messages.find(({ sources }) => sources.includes(found))?.stanzaId ?? id;
      this.quoted.clear();
      this.session = session;
    });
  }
}

export const conversations = new Map<string, Conversation>();

export function conversationOf({ jid, kind }: Address): Conversation {
  if (conversations.get(jid)?.kind !== kind && (kind === "room" || !conversations.has(jid))) {
    const next = new Conversation(jid, kind);
    next.draft = conversations.get(jid)?.draft ?? next.draft;
    conversations.set(jid, next);
  }
  return conversations.get(jid)!;
}

/** The author's name: the directory's if the address is known. */
export function authorName({ jid, nick }: Pick<Item, "jid" | "nick">): string {
  const name = jid ? nameOf(jid) : "";
  return (name === jid || isGuestAddress(jid) ? nick : name) || nick || name;
}
