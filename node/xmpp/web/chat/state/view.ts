// SPDX-License-Identifier: Apache-2.0
// What the user is looking at.
import { save } from "../connection/account";
import { type Item, isContent, ME } from "../model/item";
import { quietly } from "./client";
import { type Conversation, conversationOf } from "./conversation";
import { markRead, refresh } from "./inbox";
import { sendDisplayed } from "./outbox";
import type { Address } from "./parse";
import { loadInfo } from "./room";
import { changedNow } from "./store";

const KEPT_ITEMS = 150;

export const view = {
  open: undefined as Conversation | undefined,
  panel: undefined as "details" | "search" | undefined,
  /** Whether the newest message is on the screen. */
  isAtBottom: true,
  /** Counts the requests to put the focus into the message field, or to scroll to the end. */
  focusRequests: 0,
  scrollRequests: 0,
};

export function isReading(conversation: Conversation): boolean {
  return (
    view.open === conversation &&
    view.isAtBottom &&
    conversation.isCurrent &&
    !conversation.timeline.hasNewer &&
    document.visibilityState === "visible" &&
    document.hasFocus()
  );
}

export function read(conversation: Conversation): void {
  const { last } = conversation.counter.summary;
  if (markRead(conversation) && last && last.author !== ME && isContent(last))
    sendDisplayed(conversation, last);
}

/** After every change, and when the window gets the focus. */
export function readIfSeen(): void {
  if (view.open && isReading(view.open)) read(view.open);
}

/** A room's archive is read after the join, so that nothing falls between the two. */
export async function loadOpen(): Promise<void> {
  const { open } = view;
  if (!open) return;
  if (open.room) quietly(loadInfo(open.room));
  await open.room?.joining;
  await open.loadLatest();
}

export function trimIfUnseen(conversation: Conversation): void {
  if (view.open !== conversation || view.isAtBottom || conversation.timeline.hasNewer)
    conversation.timeline.trim(KEPT_ITEMS);
}

/** at: a search result, whose context is shown. */
export function openConversation(address: Address, at?: Item): Conversation {
  const conversation = conversationOf(address);
  const { unread, newestId } = conversation.counter.summary;
  if (view.open !== conversation) {
    // On a phone, the Back button then leads to the list.
    if (!view.open && !history.state) history.pushState("conversation", "");
    conversation.unreadAtOpen = unread > 0 ? { count: unread, newestId } : undefined;
    if (view.panel === "search" && !at) view.panel = undefined;
    if (!conversation.isListed) quietly(refresh(address.jid));
  }
  Object.assign(view, { open: conversation, isAtBottom: !at });
  save("open", { jid: address.jid, kind: address.kind });
  conversation.target = undefined;
  if (at) void conversation.showContext(at);
  else {
    view.focusRequests++;
    void loadOpen().then(
      () =>
        view.open === conversation &&
        !conversation.problem &&
        document.hasFocus() &&
        read(conversation),
    );
  }
  changedNow();
  return conversation;
}

export function closeConversation(): void {
  Object.assign(view, { open: undefined, panel: undefined });
  sessionStorage.removeItem("open");
  changedNow();
}

export function showPanel(panel: typeof view.panel): void {
  view.panel = panel;
  changedNow();
}

export function showNewest(conversation: Conversation): void {
  Object.assign(conversation, { target: undefined, unreadAtOpen: undefined });
  void conversation.loadLatest();
  if (view.open === conversation) view.scrollRequests++;
  changedNow();
}
