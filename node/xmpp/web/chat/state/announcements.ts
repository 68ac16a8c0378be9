// SPDX-License-Identifier: Apache-2.0
// The administrators' current announcements. No archive has them, so the page asks for them, and the
// preferences say up to when they are read.
import { site } from "../connection/site";
import { attribute, child, children, stx } from "../connection/xml";
import type { Item } from "../model/item";
import { insist, iq, me } from "./client";
import { type Conversation, conversationOf, conversations } from "./conversation";
import { preferences, setPreferences } from "./preferences";
import { INBOX } from "./presence";
import { changed } from "./store";

let current: Item[] = [];

export const isAnnouncement = (item: Item) =>
  item.author === site.domain && item.id.startsWith("announced ");

export const hasAnnouncements = ({ jid }: Conversation) =>
  jid === site.domain && current.length > 0;

/** Also after a change of the preferences. */
export function countAnnouncements(): void {
  const counter = conversations.get(site.domain)?.counter;
  counter?.forgetUnarchived(isAnnouncement);
  for (const item of current) counter?.add(item);
  counter?.readUnarchived(current.filter(({ time }) => time <= preferences.announcementsRead));
}

export async function loadAnnouncements(): Promise<Item[]> {
  const jid = site.domain;
  const answer = await insist(() => iq("get", me, stx`<announcements xmlns="${INBOX}"/>`));
  current = children(child(answer, "announcements"))
    .map((one): Item => ({
      kind: "text",
      id: `announced ${attribute(one, "stamp")}`,
      time: Date.parse(attribute(one, "stamp")),
      author: jid,
      jid,
      body: one.textContent,
      subject: attribute(one, "subject") || undefined,
    }))
    .sort((a, b) => a.time - b.time);
  if (current.length > 0) conversationOf({ jid, kind: "announcement" }).isListed = true;
  conversations.get(jid)?.timeline.replaceLoose(isAnnouncement, current);
  countAnnouncements();
  changed();
  return current;
}

export function readAnnouncements(items: Item[]): void {
  const time = Math.max(...items.map((one) => one.time));
  if (time > preferences.announcementsRead) setPreferences({ announcementsRead: time });
}
