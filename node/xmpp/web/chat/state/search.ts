// SPDX-License-Identifier: Apache-2.0
// Searches by words (XEP-0431), by sender or for mentions, in one conversation or in all.
import { NS, stx } from "../connection/xml";
import { indexOf, type Item } from "../model/item";
import { Merge, type Source, type Step } from "../model/merge";
import { mentionsIn, query, readPage } from "./archive";
import { explain, hasCondition, insist, me } from "./client";
import { type Conversation, conversations } from "./conversation";
import { list, listRooms } from "./inbox";
import { type Address, addressOf, archivedMessage, parseResult } from "./parse";
import { changed, changedNow } from "./store";

const PAGE = 30;
const FIRST_SCAN = 200; // messages of each archive; each further step takes four times as many
const SCAN_MAX = 1_000_000;
const CORRECTION_WITHIN = 15; // messages after a result
const MENTIONS_MS = 30 * 86_400_000;

export interface Found {
  address: Address;
  item: Item;
  /** The message's present text, if a later correction has replaced the one that matched. */
  corrected?: string;
}

export interface Query {
  /** Without one, all of the user's chats and rooms. */
  conversation?: Conversation;
  words?: string;
  /** A bare JID, or ROOM/NICK. */
  sender?: string;
  isForMentions?: boolean;
  isForFiles?: boolean;
}

/** The archive keeps each version as a message of its own. */
async function withCorrection(found: Found): Promise<Found> {
  const { address, item } = found;
  if (item.file) return found;
  const id = item.kind === "correction" ? item.target : item.id;
  const { items } = await readPage(address, { after: item.stanzaId! }, CORRECTION_WITHIN).catch(
    () => ({ items: [] }),
  );
  return {
    ...found,
    corrected: items.findLast(
      ({ kind, target, author }) =>
        kind === "correction" && target === id && author === item.author,
    )?.body,
  };
}

/** Returns the function that searches the next older part of one archive. */
function stepsOf({
  conversation,
  words = "",
  sender = "",
  isForMentions,
  isForFiles,
}: Query): () => Promise<Step<Found>> {
  const archive = conversation?.room?.jid ?? me;
  const fields = {
    "{urn:xmpp:fulltext:0}fulltext": words,
    [`{${NS.mamExtension}}from`]: sender,
    with: conversation?.room ? "" : (conversation?.jid ?? ""),
    start: isForMentions ? new Date(Date.now() - MENTIONS_MS).toISOString() : "",
  };
  let [before, scan] = ["", FIRST_SCAN];
  return async () => {
    const extensions = [
      mentionsIn(archive, isForMentions),
      isForFiles ? stx`<files xmlns="${NS.mamExtension}"/>` : ("" as const),
      stx`<scan xmlns="${NS.mamExtension}" max="${String(scan)}"/>`,
    ];
    const { results, isComplete, first, reached } = await insist(() =>
      query(archive, fields, { before }, PAGE, extensions),
    );
    const found = results.reverse().map((result) => {
      const address = conversation ?? addressOf(archivedMessage(result) ?? result);
      return { address, item: parseResult(result, address) };
    });
    // Another server ignores both extensions.
    if (isForMentions && found.some(({ item }) => !item.isMention))
      return { found: [], reached: -Infinity };
    [before, scan] = [first, Math.min(scan * 4, SCAN_MAX)];
    return {
      found: found.filter(({ item }) =>
        isForFiles ? item.file : item.kind === "text" || item.kind === "correction",
      ),
      reached:
        isComplete || !first ? -Infinity : reached || (found.at(-1)?.item.time ?? Infinity),
    };
  };
}

export class Search {
  readonly found: Found[] = [];
  /** Of the archives that could not be searched. */
  readonly problems: string[] = [];
  isLoading = false;
  private wanted = 0;
  private readonly merge = new Merge<Found>(
    [],
    ({ item }) => item.time,
    ({ item }) => indexOf(item.stanzaId) ?? 0,
  );

  constructor(readonly query: Query) {
    if (query.conversation ?? !query.isForMentions)
      this.merge.add(this.sourceOf(query.conversation));
    if (query.conversation) return;
    if (list.hasRooms) this.addRooms();
    else this.merge.add({ reached: Infinity, step: () => this.loadRooms() });
  }

  get isDone(): boolean {
    return this.merge.isDone;
  }

  private addRooms(): void {
    for (const one of conversations.values())
      if (one.room?.isLocal && one.isListed) this.merge.add(this.sourceOf(one));
  }

  /** For a search right after the login. As a step of the merge, it holds back all results. */
  private async loadRooms(): Promise<Step<Found>> {
    await listRooms(false).catch((error: unknown) => {
      // During an upgrade the node may have no list yet.
      if (!hasCondition(error, "service-unavailable")) this.problems.push(explain(error));
    });
    this.addRooms();
    return { found: [], reached: -Infinity };
  }

  private sourceOf(conversation: Conversation | undefined): Source<Found> {
    const step = stepsOf({ ...this.query, conversation });
    const fail = (error: unknown) => {
      // A room that hides addresses refuses a search by sender.
      if (this.query.conversation ?? !hasCondition(error, "forbidden"))
        this.problems.push([conversation?.title, explain(error)].filter(Boolean).join(": "));
      return { found: [], reached: -Infinity };
    };
    return {
      reached: conversation?.room?.phase === "in" ? conversation.counter.archiveEnd : Infinity,
      step: () => step().catch(fail),
    };
  }

  /** Adds a page of results, each as soon as it is found. */
  async more(): Promise<void> {
    this.wanted = this.found.length + PAGE;
    if (this.isLoading) return;
    this.isLoading = true;
    while (this.found.length < this.wanted && !this.isDone) {
      changed();
      const next = await this.merge.next(this.wanted - this.found.length);
      this.found.push(...(await Promise.all(next.map(withCorrection))));
      if (next.length > 0 && next.length === this.found.length) changedNow(); // the first results
    }
    this.isLoading = false;
    changed();
  }

  pause(): void {
    this.wanted = 0;
  }
}
