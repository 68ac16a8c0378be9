// SPDX-License-Identifier: Apache-2.0
// The service worker: shows push messages, and handles clicks on notifications. It has no cache and does not
// handle requests, so it stores nothing and cannot serve an old page.
import { bare, resourceOf } from "./model/jid";
import { isSharingScreen } from "./model/sharing";
import type { Target } from "./state/worker";

/** The payload of push_provider.c. */
interface Push {
  type?: string;
  sender?: string;
  /** The sender's name. */
  title?: string;
  text?: string;
}

interface Page {
  url: string;
  focus(): Promise<unknown>;
  postMessage(target: Target): void;
}

type Handler<T> = (event: T & { waitUntil(work: Promise<unknown>): void }) => void;

// TypeScript's types for workers conflict with those for pages.
declare const self: {
  registration: ServiceWorkerRegistration;
  clients: {
    matchAll(options: object): Promise<Page[]>;
    openWindow(url: string): Promise<unknown>;
  };
  skipWaiting(): Promise<void>;
  oninstall: Handler<object>;
  onpush: Handler<{ data: { text(): string } | null }>;
  onnotificationclick: Handler<{ notification: Notification }>;
};

/** The most recently focused comes first. */
async function openPages(): Promise<Page[]> {
  const all = await self.clients.matchAll({ type: "window", includeUncontrolled: true });
  return all.filter(({ url }) => url.split(/[?#]/)[0] === self.registration.scope);
}

/** Always: Safari ends the subscription of a worker that shows nothing. */
async function showPush({
  type,
  sender = "",
  title = sender,
  text = "New message",
}: Push): Promise<void> {
  const [pages, isSharing] = await Promise.all([openPages(), isSharingScreen()]);
  const [jid, isCall, isMissed] = [bare(sender), type === "call", type === "missed-call"];
  const isRoom = type === "room" || type === "mention";
  // The page lists invitations and contact requests by itself.
  const hasConversation =
    jid.includes("@") &&
    (isRoom || isCall || isMissed || (type === "message" && !resourceOf(sender)));
  const data: Target = {
    isCall,
    address: hasConversation ? { jid, kind: isRoom ? "room" : "chat" } : undefined,
  };
  const options = {
    body: isSharing ? "" : title && text,
    tag: isCall || isMissed ? "call" : jid || "push",
    data,
    icon: "icon.png",
    renotify: true,
  };
  await self.registration.showNotification(isSharing ? "New message" : title || text, options);
  if (pages.length === 0) await navigator.setAppBadge?.();
}

async function openTarget(target: Target): Promise<unknown> {
  const [page] = await openPages();
  page?.postMessage(target);
  if (page) return page.focus();
  const { address, isCall } = target;
  const link =
    address &&
    `#xmpp:${encodeURIComponent(address.jid)}${address.kind === "room" ? "?join" : ""}`;
  return self.clients.openWindow(`./${isCall ? "#call" : (link ?? "")}`);
}

self.oninstall = (event) => event.waitUntil(self.skipWaiting());
self.onpush = (event) =>
  event.waitUntil(showPush(JSON.parse(event.data?.text() || "{}") as Push));
self.onnotificationclick = (event) => {
  event.notification.close();
  event.waitUntil(openTarget(event.notification.data as Target));
};
