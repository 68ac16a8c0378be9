// SPDX-License-Identifier: Apache-2.0
// Other users' states and the user's own. Colleagues who are not contacts are watched by Cisco's temporary
// presence subscriptions.
import { base64 } from "../connection/account";
import { attribute, child, children, NS, type Stanza, stx, textOf } from "../connection/xml";
import { t } from "../i18n";
import { bare } from "../model/jid";
import { CALL_FEATURES } from "./call_text";
import { domain, iq, me, send, stream } from "./client";
import { isColleague, setPhotoHash } from "./people";
import { preferences } from "./preferences";
import { seesPresenceOf, showsPresenceTo } from "./roster";
import { isAnnounced, sessionState, statusPayload } from "./status";
import { batched, changed } from "./store";

const WATCHED_MAX = 100; // half of the server's default for all sessions of a user
const RENEW_MS = 30 * 60_000; // before the server ends a subscription
const SHOWS = ["dnd", "online", "away", "offline"] as const; // the first one of any resource counts
const ACTIVITIES = {
  "On the phone": "phone",
  "On a call": "call",
  "In a meeting": "meeting",
} as const;

export const INBOX = "urn:presenced:inbox:0";
export const INBOX_ROOMS = "urn:presenced:inbox:rooms";
export const FEATURES = [
  ...CALL_FEATURES,
  NS.caps,
  NS.chatStates,
  NS.conference,
  NS.correct,
  NS.discoInfo,
  NS.markers,
  NS.moderate,
  NS.muc,
  NS.oob,
  NS.reactions,
  NS.receipts,
  NS.reference,
  NS.reply,
  NS.retract,
  "urn:xmpp:ping",
  NS.styling,
  ...[NS.bookmarks, NS.displayed, NS.preferences, NS.temporary, INBOX, INBOX_ROOMS].map(
    (node) => `${node}+notify`,
  ),
].sort();
export const CLIENT_NAME = "presenced web chat";

/** XEP-0115 */
const capsHash = base64(
  new Uint8Array(
    await crypto.subtle.digest(
      "SHA-1",
      new TextEncoder().encode(`client/web//${CLIENT_NAME}<${FEATURES.join("<")}<`),
    ),
  ),
);

export interface State {
  show: (typeof SHOWS)[number];
  status: string;
}

/** By bare and full JID. */
type Table = Map<string, Map<string, State>>;

const OFFLINE: State = { show: "offline", status: "" };
const ordinary: Table = new Map();
const temporary: Table = new Map();
/** How many parts of the page show each user's state. */
const shown = new Map<string, number>();
const watched = new Set<string>();
let hasTemporary = false;

export function readState(presence: Element): State {
  const show = textOf(presence, "show");
  return {
    show: show === "dnd" ? "dnd" : show === "away" || show === "xa" ? "away" : "online",
    status: textOf(presence, "status"),
  };
}

function record(table: Table, presence: Element): void {
  const from = attribute(presence, "from");
  const user = bare(from);
  const resources = table.get(user) ?? new Map<string, State>();
  if (!presence.hasAttribute("type")) resources.set(from, readState(presence));
  else if (from === user) resources.clear();
  else resources.delete(from);
  table.set(user, resources);
  changed();
}

/** Available or unavailable presence that is not from a room. */
export function receivePresence(presence: Element): void {
  const photo = child(child(presence, "x", "vcard-temp:x:update"), "photo");
  if (photo) setPhotoHash(bare(attribute(presence, "from")), photo.textContent);
  record(ordinary, presence);
}

export function receiveTemporary(sender: string, items: Element): void {
  for (const presence of children(items, "item").flatMap((item) => children(item, "presence")))
    if (bare(attribute(presence, "from")) === sender && watched.has(sender))
      record(temporary, presence);
}

/** Of this session, the user's other sessions, and the desk phone and calendar. */
export function ownStates(): State[] {
  const others = [...(ordinary.get(me) ?? [])].filter(([jid]) => jid !== stream.jid);
  return [sessionState(), ...others.map(([, state]) => state)];
}

/** Undefined if the user may not see it. The user's own state is the one that colleagues see. */
export function stateOf(jid: string): State | undefined {
  const resources =
    jid === me
      ? ownStates()
      : seesPresenceOf(jid)
        ? (ordinary.get(jid) ?? [])
        : temporary.get(jid);
  if (!resources) return undefined;
  const states = [...resources.values()];
  return (
    states.sort(
      (a, b) =>
        SHOWS.indexOf(a.show) - SHOWS.indexOf(b.show) || b.status.length - a.status.length,
    )[0] ?? OFFLINE
  );
}

export function activityOf({ show, status }: State): "phone" | "call" | "meeting" | undefined {
  return show === "dnd" && Object.hasOwn(ACTIVITIES, status)
    ? ACTIVITIES[status as keyof typeof ACTIVITIES]
    : undefined;
}

export function showName(show: State["show"]): string {
  return {
    dnd: t("Do Not Disturb"),
    online: t("Available"),
    away: t("Away"),
    offline: t("Offline"),
  }[show];
}

export function describe(state: State): string {
  const activity = activityOf(state);
  if (activity)
    return { phone: t("On the phone"), call: t("On a call"), meeting: t("In a meeting") }[
      activity
    ];
  return state.status ? `${showName(state.show)} · ${state.status}` : showName(state.show);
}

/** The children of the user's presence. */
export function ownPayload(hasCaps = true): (Stanza | "")[] {
  return [
    ...statusPayload(),
    hasCaps
      ? stx`<c xmlns="${NS.caps}" hash="sha-1" node="${NS.preferences}" ver="${capsHash}"/>`
      : "",
  ];
}

function subscribe(jid: string): void {
  send(stx`<presence xmlns="jabber:client" to="${jid}">${ownPayload()}</presence>`);
}

/** With <yield/>, the session takes the status of a connected one while it awaits resumption. */
export function broadcast(): void {
  send(
    stx`<presence xmlns="jabber:client">${ownPayload()}<yield xmlns="${NS.session}"/></presence>`,
  );
  watched.forEach(subscribe);
}

/** A subscription reveals the user's own presence, so lists in which anybody can appear unasked make none. The newest on the screen come first. */
export const updateSubscriptions = batched(150, () => {
  const wanted = new Set(
    [...preferences.awaited, ...[...shown.keys()].reverse()]
      .filter(
        (jid) =>
          hasTemporary &&
          isAnnounced() &&
          jid !== me &&
          !seesPresenceOf(jid) &&
          isColleague(jid),
      )
      .slice(0, WATCHED_MAX),
  );
  for (const jid of watched) {
    if (wanted.has(jid)) continue;
    watched.delete(jid);
    temporary.delete(jid);
    // A user who is subscribed to us must not see us go offline.
    send(
      showsPresenceTo(jid)
        ? stx`<presence xmlns="jabber:client" to="${jid}">${ownPayload(false)}</presence>`
        : stx`<presence xmlns="jabber:client" to="${jid}" type="unavailable"/>`,
    );
  }
  for (const jid of wanted) {
    if (watched.has(jid)) continue;
    watched.add(jid);
    subscribe(jid);
  }
});

/** Returns the function that ends it, a little later: a user often moves from one list to another. */
export function watch(jid: string): () => void {
  const count = shown.get(jid) ?? 0;
  shown.delete(jid);
  shown.set(jid, count + 1);
  updateSubscriptions();
  return () =>
    setTimeout(() => {
      if (shown.get(jid) === 1) shown.delete(jid);
      else shown.set(jid, shown.get(jid)! - 1);
      updateSubscriptions();
    }, 2000);
}

export function forgetPresence(): void {
  for (const table of [ordinary, temporary, watched]) table.clear();
}

/** Receipts, markers and "ringing" reveal that the user is online, so only these users get them. */
export function maySeeUser(jid: string): boolean {
  return showsPresenceTo(jid) || (hasTemporary && isColleague(jid));
}

export async function loadServerFeatures(): Promise<void> {
  const info = child(await iq("get", domain, stx`<query xmlns="${NS.discoInfo}"/>`), "query");
  hasTemporary = children(info, "feature").some(
    (feature) => attribute(feature, "var") === NS.temporary,
  );
  updateSubscriptions();
}

setInterval(() => watched.forEach(subscribe), RENEW_MS);
