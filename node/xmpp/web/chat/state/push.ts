// SPDX-License-Identifier: Apache-2.0
// Alerts with the page closed: registers the browser's Web Push subscription at the server (XEP-0357).
//
// Only a login that outlasts the page registers. The server ties a registration to one session, so the tab
// that holds a lock registers, and another takes over when it closes.
import { base64 } from "../connection/account";
import { site } from "../connection/site";
import { form, NS, stx } from "../connection/xml";
import { t } from "../i18n";
import {
  domain,
  explain,
  iq,
  me,
  NoAnswer,
  sessionNumber,
  StanzaError,
  stream,
} from "./client";
import { list } from "./inbox";
import { chosenStatus, isUndisturbed } from "./status";
import { changed, onChange } from "./store";
import { registration } from "./worker";

const PUSH = "urn:xmpp:push:0";
const END_MS = 2000; // that a logout waits
const RETRY_MS = 60_000;

export let pushProblem = "";
/** The inputs of the last update. */
let applied = "";
let isEnded = false;
let queue = Promise.resolve();

export function wantsPush(): boolean {
  return localStorage.getItem("push") !== "off";
}

export function setWantsPush(isWanted: boolean): void {
  localStorage.setItem("push", isWanted ? "on" : "off");
  changed();
}

async function current(): Promise<PushSubscription | null | undefined> {
  return (await registration)?.pushManager?.getSubscription().catch(() => null);
}

function disable({ endpoint }: PushSubscription): Promise<Element> {
  return iq("set", me, stx`<disable xmlns="${PUSH}" jid="${domain}" node="${endpoint}"/>`);
}

async function enable({ app, key }: NonNullable<typeof site.push>): Promise<void> {
  const former = await current();
  const formerKey = base64(
    new Uint8Array(former?.options.applicationServerKey ?? new ArrayBuffer(0)),
  );
  if (former && formerKey !== `${key.replaceAll("-", "+").replaceAll("_", "/")}=`)
    await Promise.all([disable(former), former.unsubscribe()]);
  const subscription = await (await registration)!.pushManager.subscribe({
    userVisibleOnly: true,
    applicationServerKey: key,
  });
  if (isEnded) return void (await subscription.unsubscribe());
  const options = form(`${NS.pubsub}#publish-options`, { app, ...subscription.toJSON().keys });
  await iq(
    "set",
    me,
    stx`<enable xmlns="${PUSH}" jid="${domain}" node="${subscription.endpoint}">${options}</enable>`,
  );
}

function update(): void {
  const { push } = site;
  if (!push || isEnded || !list.isLoaded) return;
  // The server itself keeps quiet hours, and a Do Not Disturb that has an end.
  const { show, until } = chosenStatus();
  const isPaused = isUndisturbed() && !(show === "dnd" && until);
  const isOn = wantsPush() && window.Notification?.permission === "granted" && !isPaused;
  const inputs = [isOn, sessionNumber, push.app, push.key].join();
  if (inputs === applied) return;
  applied = inputs;
  queue = queue.then(async () => {
    try {
      await (isOn
        ? enable(push)
        : current().then((subscription) => subscription && disable(subscription)));
      pushProblem = "";
    } catch (error) {
      const isOfServer = error instanceof StanzaError || error instanceof NoAnswer;
      pushProblem = isOfServer
        ? explain(error)
        : t("This browser has no push service, or cannot reach it.");
      setTimeout(() => {
        applied = "";
        update();
      }, RETRY_MS);
    }
    changed();
  });
}

export function startPush(): void {
  if (!stream.account.isKept) return;
  void navigator.locks.request("push", () => {
    onChange(update);
    update();
    return new Promise(() => {}); // held until the page closes
  });
}

/** Without a session, the server removes the registration when the push service refuses the next message. */
export async function endPush(hasSession: boolean): Promise<void> {
  isEnded ||= hasSession;
  const ended = current().then(
    (subscription) =>
      subscription &&
      Promise.allSettled([hasSession && disable(subscription), subscription.unsubscribe()]),
  );
  await Promise.race([ended, new Promise((resolve) => setTimeout(resolve, END_MS))]);
}
