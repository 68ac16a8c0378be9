// SPDX-License-Identifier: Apache-2.0
// The sound, desktop notifications and the tab's title. Do Not Disturb silences the first two.
import { t } from "../i18n";
import type { Item } from "../model/item";
import { findKeywords } from "../model/mentions";
import { plain } from "../model/styling";
import { me } from "./client";
import { authorName, type Conversation } from "./conversation";
import { refresh, unreadTotal } from "./inbox";
import type { Address } from "./parse";
import { nameOf, person } from "./people";
import { preferences, setPreferences } from "./preferences";
import { activityOf, stateOf } from "./presence";
import { toast } from "./store";
import { isReading, openConversation } from "./view";

const QUIET_MS = 2000; // between two sounds, in all tabs together
const NAME_MS = 300; // for the sender's name to arrive, and for another tab to mark the message as read

const shown = new Map<string, Notification>();
let audio: AudioContext | undefined;
/** For screen readers: the last message that arrived in the open conversation. */
export let spoken = "";

/** One line that stands for a message. */
export function summarize({ kind, body, file, isModerated }: Item): string {
  if (kind === "tombstone")
    return isModerated
      ? t("A moderator removed this message.")
      : t("This message was deleted.");
  if (kind === "encrypted") return t("This message is encrypted, and cannot be shown here.");
  if (kind === "call") return t("A call, which the web chat cannot answer.");
  if (kind === "invitation") return t("An invitation to a room");
  return plain(body.replace(/^\/me /, "")) || (file?.name ?? "");
}

export function playSound(): void {
  const context = (audio ??= new AudioContext());
  void context.resume();
  for (const [index, frequency] of [784, 1047].entries()) {
    const start = context.currentTime + index * 0.11;
    const tone = new OscillatorNode(context, { frequency });
    const gain = new GainNode(context, { gain: 0 });
    gain.gain
      .setValueAtTime(0, start)
      .linearRampToValueAtTime(0.16, start + 0.01)
      .exponentialRampToValueAtTime(0.001, start + 0.4);
    tone.connect(gain).connect(context.destination);
    tone.start(start);
    tone.stop(start + 0.4);
  }
}

function alert(address: Address, title: string, body: string): void {
  const own = stateOf(me)!;
  if (preferences.show === "dnd" || (own.show === "dnd" && !activityOf(own))) return;
  // A tab that the user has never touched may not play.
  if (preferences.hasSound && navigator.userActivation.hasBeenActive)
    void navigator.locks.request("sound", { ifAvailable: true }, async (lock) => {
      if (!lock) return;
      playSound();
      await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
    });
  if (window.Notification?.permission !== "granted" || document.hasFocus()) return;
  try {
    const notification = new Notification(title, {
      body,
      tag: address.jid,
      icon: "icon.svg",
      silent: true,
    });
    shown.set(address.jid, notification);
    notification.onclick = () => {
      focus();
      openConversation(address);
      notification.close();
    };
  } catch {
    // Chrome on Android allows them only from a service worker.
  }
}

/** The words that mark a room's message for the user. */
export function ownKeywords({ room }: Conversation): string[] {
  return room ? [...preferences.keywords, room.nick, person(me).name] : [];
}

/** For a new message. In a muted conversation only a mention alerts. */
export async function alertMessage(conversation: Conversation, item: Item): Promise<void> {
  const { room, counter } = conversation;
  const name = authorName(item);
  if (isReading(conversation)) return void (spoken = `${name}: ${summarize(item)}`);
  const isMention = conversation.refersToUser(item);
  if (
    !isMention &&
    room &&
    preferences.roomAlerts !== "all" &&
    findKeywords(item.body, ownKeywords(conversation)).length === 0
  )
    return;
  await new Promise((resolve) => setTimeout(resolve, NAME_MS));
  // Whether it is muted may not be known yet.
  if (counter.summary.isInDoubt && !room) await refresh(conversation.jid).catch(() => {});
  if (counter.summary.unread > 0 && (isMention || !conversation.isMuted))
    alert(
      conversation,
      room ? t("{0} in {1}", authorName(item), conversation.title) : conversation.title,
      summarize(item),
    );
}

/** After every change. */
export function updateAlerts(): void {
  const count = unreadTotal();
  const title = count > 0 ? `(${count > 999 ? "999+" : count}) ${t("Chat")}` : t("Chat");
  if (document.title !== title) document.title = title;
  const arrived = preferences.awaited.filter((jid) => stateOf(jid)?.show === "online");
  for (const jid of arrived) {
    toast(t("{0} is available.", nameOf(jid)));
    alert({ jid, kind: "chat" }, t("{0} is available.", nameOf(jid)), "");
  }
  if (arrived.length > 0)
    setPreferences({ awaited: preferences.awaited.filter((jid) => !arrived.includes(jid)) });
}

export function closeNotifications(): void {
  for (const notification of shown.values()) notification.close();
}
