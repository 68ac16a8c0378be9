// SPDX-License-Identifier: Apache-2.0
// A conversation, and the reading of its archive.
import { t } from "../i18n";
import { Counter } from "../model/counter";
import { type Item, ME } from "../model/item";
import { bare, localOf, resourceOf } from "../model/jid";
import type { Chosen } from "../model/mentions";
import { type Page, Timeline } from "../model/timeline";
import { readPage } from "./archive";
import { explain, hasCondition, me, sessionNumber } from "./client";
import { hasOutcome } from "./outcomes";
import type { Address, Kind } from "./parse";
import { nameOf } from "./people";
import { type Room, roomOf } from "./room";
import { changed } from "./store";

const CONTEXT = 25; // messages on each side of a search result
const ORIGINAL_MAX = 200; // messages before a correction, among which its original is sought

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
    const orNothing = (error: unknown): Page => {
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
        return { items: [], isComplete: true };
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
      );
    }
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
      const [older, newer] = await Promise.all([
        readPage(this, { before: id }, CONTEXT),
        readPage(this, { after: id }, CONTEXT),
      ]);
      // A correction is shown in the place of its original.
      const original = () =>
        item.kind === "correction"
          ? older.items.findLast((one) => one.id === item.target && one.author === item.author)
          : item;
      while (
        !original() &&
        !older.isComplete &&
        older.items[0] &&
        older.items.length < ORIGINAL_MAX
      ) {
        const page = await readPage(this, { before: older.items[0].stanzaId! });
        Object.assign(older, {
          items: [...page.items, ...older.items],
          isComplete: page.isComplete || page.items.length === 0,
        });
      }
      this.timeline.show(
        [...older.items, original() ? item : { ...item, kind: "text" }, ...newer.items],
        !older.isComplete,
        !newer.isComplete,
      );
      this.target = original()?.stanzaId ?? id;
      this.session = session;
    });
  }
}

export const conversations = new Map<string, Conversation>();

export function conversationOf({ jid, kind }: Address): Conversation {
  if (conversations.get(jid)?.kind !== kind && (kind === "room" || !conversations.has(jid)))
    conversations.set(jid, new Conversation(jid, kind));
  return conversations.get(jid)!;
}

/** The author's name: the directory's if the address is known. */
export function authorName({ jid, nick }: Pick<Item, "jid" | "nick">): string {
  const name = jid ? nameOf(jid) : "";
  return (name === jid ? nick : name) || nick || name;
}
