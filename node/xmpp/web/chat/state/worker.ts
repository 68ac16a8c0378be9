// SPDX-License-Identifier: Apache-2.0
// The page's side of the service worker (service_worker.ts): its registration, and desktop notifications.
import { t } from "../i18n";
import { isSharingScreen } from "../model/sharing";
import type { Address } from "./parse";

export const CALL_TAG = "call";

/** What a click on a notification opens. */
export interface Target {
  address?: Address;
  isCall?: boolean;
}

/** Undefined where the browser allows no worker, as after a certificate warning. */
export const registration: Promise<ServiceWorkerRegistration | undefined> = (async () => {
  await navigator.serviceWorker.register("worker.js");
  return navigator.serviceWorker.ready;
})().catch(() => undefined);

/** Those that were shown without the worker. */
const shown = new Map<string, Notification>();
let open: (target: Target) => void = () => {};

export function onNotificationClick(listener: typeof open): void {
  open = listener;
  if (navigator.serviceWorker)
    navigator.serviceWorker.onmessage = ({ data }) => open(data as Target);
}

/** Browsers let a page play only after a click or a key. */
export function mayPlay(): boolean {
  return navigator.userActivation.hasBeenActive;
}

interface Notice {
  title: string;
  body: string;
  tag?: string;
  /** The page plays its own sound if it may. Otherwise the notification sounds. */
  hasSound: boolean;
}

/** Replaces the notification with the same tag, and alerts again. */
export async function notify({ jid, kind }: Address, notice: Notice): Promise<void> {
  if (window.Notification?.permission !== "granted") return;
  const { tag = jid, hasSound } = notice;
  const hidden = { title: tag === CALL_TAG ? t("Incoming call") : t("New message"), body: "" };
  const { title, body } = (await isSharingScreen()) ? hidden : notice;
  const data: Target = { address: { jid, kind } };
  const options = {
    body,
    tag,
    data,
    icon: "icon.png",
    silent: !hasSound || mayPlay(),
    renotify: true,
    requireInteraction: tag === CALL_TAG,
  };
  const showInPage = () => {
    const notification = new Notification(title, options);
    shown.set(tag, notification);
    notification.onclick = () => {
      focus();
      open(data);
      notification.close();
    };
  };
  registration
    .then((worker) => (worker ? worker.showNotification(title, options) : showInPage()))
    .catch(() => {}); // the permission was withdrawn meanwhile
}

/** Without a tag, all of them. */
export function closeNotifications(tag?: string): void {
  for (const [key, notification] of shown)
    if (key === (tag ?? key) && shown.delete(key)) notification.close();
  registration
    .then((worker) => worker?.getNotifications({ tag }))
    .then((notifications) => notifications?.forEach((one) => one.close()))
    .catch(() => {});
}
