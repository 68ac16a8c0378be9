// SPDX-License-Identifier: Apache-2.0
// The sound, desktop notifications and the tab's title. Do Not Disturb and quiet hours silence the first two.
import { t } from "../i18n";
import type { Item } from "../model/item";
import { findKeywords } from "../model/mentions";
import { plain } from "../model/styling";
import { describeCall } from "./call_text";
import { authorName, type Conversation, conversations } from "./conversation";
import { refresh, unreadTotal } from "./inbox";
import type { Address } from "./parse";
import { nameOf } from "./people";
import { type Invitation, preferences, setPreferences } from "./preferences";
import { stateOf } from "./presence";
import { RECENT_MS } from "./server_clock";
import { isSilenced } from "./status";
import { toast } from "./store";
import { isAttentive, isReading, view } from "./view";
import { closeNotifications, mayPlay, notify } from "./worker";

const QUIET_MS = 2000; // between two sounds, in all tabs together
const NAME_MS = 300; // for the sender's name to arrive, and for another tab to mark the message as read

/** The conversations with a notification about unread messages. */
const notified = new Set<string>();
let audio: AudioContext | undefined;
/** For screen readers: the last message that arrived in the open conversation. */
export let spoken = "";

/** One line that stands for a message. */
export function summarize(item: Item): string {
  const { kind, subject, body, file, isModerated } = item;
  if (kind === "tombstone")
    return isModerated
      ? t("A moderator removed this message.")
      : t("This message was deleted.");
  if (kind === "encrypted") return t("This message is encrypted, and cannot be shown here.");
  if (kind === "call") return describeCall(item);
  if (kind === "invitation") return t("An invitation to a room");
  return (
    plain([subject, body.replace(/^\/me /, "")].filter(Boolean).join(": ")) ||
    (file?.name ?? "")
  );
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

/** Unless a tab has just done so under this name. */
function once(name: string, action: () => void): void {
  void navigator.locks.request(name, { ifAvailable: true }, async (lock) => {
    if (!lock) return;
    action();
    await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
  });
}

/** Whether no tab has alerted for this a while ago. Tabs that get it together may all alert. */
async function isNews(id: string): Promise<boolean> {
  const name = `alerted ${id}`;
  const { held = [] } = await navigator.locks.query();
  const remember = () => new Promise((resolve) => setTimeout(resolve, RECENT_MS));
  setTimeout(
    () => void navigator.locks.request(name, { mode: "shared" }, remember),
    QUIET_MS / 2,
  );
  return !held.some((lock) => lock.name === name);
}

/** id: the same in every tab. */
function alert(address: Address, title: string, body: string, id = ""): void {
  const { hasSound } = preferences;
  if (isSilenced()) return;
  if (hasSound && mayPlay()) once("sound", playSound);
  if (
    window.Notification?.permission === "granted" &&
    (!isAttentive() || (hasSound && !mayPlay()))
  )
    once(`alert ${address.jid} ${id}`, () => void notify(address, { title, body, hasSound }));
}

export function alertMissedCall(jid: string, callId: string): void {
  toast(t("Missed call from {0}", nameOf(jid)));
  void isNews(`${jid} ${callId}`).then((isNew) => {
    if (isNew) alert({ jid, kind: "chat" }, nameOf(jid), t("Missed call"), "missed");
    notified.add(jid);
  });
}

export function alertFailedUpload(conversation: Conversation, name: string): void {
  const text = t("{0} could not be sent to {1}.", name, conversation.title);
  if (view.open !== conversation) toast(text, true);
  if (!isReading(conversation)) alert(conversation, t("The upload failed."), text, name);
}

/** Which messages notify, unless it is muted. */
export function levelOf({ room, notify, isGroupChat }: Conversation): "all" | "mentions" {
  return room ? notify || (isGroupChat ? "all" : preferences.roomAlerts) : "all";
}

function isRetracted({ timeline }: Conversation, stanzaId: string): boolean {
  const shown = timeline.messages.findLast(({ original }) => original.stanzaId === stanzaId);
  return shown?.kind === "tombstone";
}

/** For a new message. In a muted conversation only a mention alerts. */
export async function alertMessage(conversation: Conversation, item: Item): Promise<void> {
  const { jid, room, counter } = conversation;
  const { isMention, body, stanzaId, id } = item;
  const name = authorName(item);
  if (isReading(conversation)) return void (spoken = `${name}: ${summarize(item)}`);
  if (
    !isMention &&
    levelOf(conversation) !== "all" &&
    findKeywords(body, preferences.keywords).length === 0
  )
    return;
  await new Promise((resolve) => setTimeout(resolve, NAME_MS));
  // Whether it is muted may not be known yet.
  if (counter.summary.isInDoubt && !room) await refresh(jid).catch(() => {});
  if (counter.summary.unread === 0 || (conversation.isMuted && !isMention)) return;
  if (
    stanzaId &&
    (isRetracted(conversation, stanzaId) || !(await isNews(`${jid} ${stanzaId}`)))
  )
    return;
  notified.add(jid);
  alert(
    conversation,
    room ? t("{0} in {1}", authorName(item), conversation.title) : conversation.title,
    summarize(item),
    stanzaId ?? id,
  );
}

/** Call it before the timeline has the edit. It alerts if it adds a mention. */
export async function alertEdit(
  conversation: Conversation,
  item: Item,
  decided: Promise<void>,
): Promise<void> {
  const former = conversation.timeline.messages.findLast(
    ({ id, author }) => id === item.target && author === item.author,
  );
  await decided;
  if (!item.isMention || former?.isMention) return;
  await refresh(conversation.jid).catch(() => {});
  if (conversation.counter.summary.mentions > 0) await alertMessage(conversation, item);
}

export async function alertInvitation(
  { jid, name }: Invitation,
  describe: () => string,
): Promise<void> {
  describe(); // fetches the inviter's name
  await new Promise((resolve) => setTimeout(resolve, NAME_MS));
  alert({ jid, kind: "room" }, name, describe());
}

/** After every change. */
export function updateAlerts(): void {
  const count = unreadTotal();
  const title = count > 0 ? `(${count > 999 ? "999+" : count}) ${t("Chat")}` : t("Chat");
  if (document.title !== title) document.title = title;
  for (const jid of notified) {
    if (conversations.get(jid)?.counter.summary.unread) continue;
    notified.delete(jid);
    closeNotifications(jid);
  }
  const arrived = preferences.awaited.filter((jid) => stateOf(jid)?.show === "online");
  for (const jid of arrived) {
    toast(t("{0} is available.", nameOf(jid)));
    alert({ jid, kind: "chat" }, t("{0} is available.", nameOf(jid)), "");
  }
  if (arrived.length > 0)
    setPreferences({ awaited: preferences.awaited.filter((jid) => !arrived.includes(jid)) });
}
