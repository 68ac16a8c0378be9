// SPDX-License-Identifier: Apache-2.0
// A line with a user's state, such as "On the phone", for contacts, search results and occupants.
// Users who are not contacts are watched by Cisco's temporary presence subscriptions.
import { save, take } from "./account";
import { bare, child, type Core, extend, html } from "./converse";
import { isColleague } from "./directory";
import { t } from "./i18n";
import type { Stream } from "./stream";

const TEMPORARY = "http://webex.com/connect/temp-presence";
const WATCHED_MAX = 100; // half of the server's default for all sessions of a user
const LINGER_MS = 2000; // a user often moves from one list to another
const RENEW_MS = 30 * 60_000; // before the server ends a subscription
const SHOWS = ["dnd", "online", "away", "xa"] as const; // the first one of any resource counts

/** The latest available presence, by bare and full JID. */
type Table = Map<string, Map<string, Element>>;

const ordinary: Table = new Map();
const temporary: Table = new Map();
const lines = new Set<HTMLElement & { requestUpdate(): void }>();
const watched = new Set<string>();

function record(table: Table, presence: Element): void {
  const from = presence.getAttribute("from") ?? "";
  const type = presence.getAttribute("type");
  const user = bare(from);
  const resources = table.get(user) ?? new Map<string, Element>();
  if (!type) resources.set(from, presence);
  if (type === "unavailable" && from === user) resources.clear();
  if (type === "unavailable") resources.delete(from);
  table.set(user, resources);
  for (const line of lines) if (line.dataset.jid === user) line.requestUpdate();
}

/** Returns false for a temporary presence notification, which is not for Converse. */
export function observe(stanza: Element): boolean {
  const items = child(child(stanza, "event"), "items");
  if (stanza.localName === "presence" && !stanza.querySelector(":scope > x > item")) record(ordinary, stanza);
  if (stanza.localName !== "message" || items?.getAttribute("node") !== TEMPORARY) return true;
  for (const presence of items.querySelectorAll("item > presence")) {
    const user = bare(presence.getAttribute("from") ?? "");
    if (user === stanza.getAttribute("from") && watched.has(user)) record(temporary, presence);
  }
  return false;
}

/** A resumed session gets no presence again, so it is kept across a reload. Returns what to replay. */
export function keepAcrossReload(stream: Stream): string[] {
  const saved = take<string[]>("presence") ?? [];
  addEventListener("pagehide", () => {
    const all = [...ordinary.values()].flatMap((resources) => [...resources.values()]);
    save("presence", all.map((presence) => new XMLSerializer().serializeToString(presence)));
    save("watched", [...watched]);
  });
  return stream.isResumed ? saved : [];
}

/** For a new session. */
export function forget(): void {
  for (const table of [ordinary, temporary, watched]) table.clear();
  for (const line of lines) line.requestUpdate();
}

function subscription(core: Core, jid: string): string {
  return core.state.roster?.get(jid)?.get("subscription") ?? "none";
}

function isContact(core: Core, jid: string): boolean {
  return ["both", "to"].includes(subscription(core, jid));
}

async function sendDirected(core: Core, jid: string, isWatching: boolean): Promise<void> {
  const presence = (await core.state.profile.constructPresence({ to: jid })).tree();
  if (!isWatching) child(presence, "c")?.remove();
  // A user who is subscribed to us must not see us go offline.
  if (!isWatching && !["both", "from"].includes(subscription(core, jid))) presence.setAttribute("type", "unavailable");
  core.api.send(presence);
}

/**
 * Subscribes to the colleagues whose lines are in the page, and unsubscribes from the rest. A request
 * reveals our own presence, so the contact list, where anybody can appear unasked, makes none.
 */
export async function updateSubscriptions(core: Core): Promise<void> {
  if (!(await core.api.disco.supports(TEMPORARY, core.session.get("domain") ?? ""))) return;
  const shown = () => [...lines].filter((line) => !line.closest("converse-roster-contact")).map((line) => line.dataset.jid ?? "")
    .filter((jid) => jid && jid !== core.session.get("bare_jid") && !isContact(core, jid));
  const colleagues = await Promise.all(shown().map(async (jid) => (await isColleague(core, jid)) && jid));
  const wanted = new Set(shown().filter((jid) => colleagues.includes(jid)));
  for (const jid of new Set([...watched, ...(take<string[]>("watched") ?? [])])) {
    if (wanted.has(jid)) continue;
    watched.delete(jid);
    temporary.delete(jid);
    void sendDirected(core, jid, false);
  }
  for (const jid of wanted) {
    if (watched.has(jid) || watched.size >= WATCHED_MAX) continue;
    watched.add(jid);
    void sendDirected(core, jid, true);
  }
}

function describe(resources: Iterable<Element>): [show: string, text: string] {
  const states = [...resources].map((presence) => ({
    rank: SHOWS.findIndex((show) => show === (child(presence, "show")?.textContent.replace("chat", "online") ?? "online")),
    status: child(presence, "status")?.textContent ?? "",
  }));
  const [state] = states.sort((a, b) => a.rank - b.rank || b.status.length - a.status.length);
  if (!state) return ["offline", t("Offline")];
  const show = SHOWS[state.rank] ?? "online";
  const names = { dnd: t("Do Not Disturb"), online: t("Available"), away: t("Away"), xa: t("Away") };
  const fromServer = new Map([["On the phone", t("On the phone")], ["In a meeting", t("In a meeting")]]);
  return [show, fromServer.get(state.status) ?? (state.status || names[show])];
}

export function presenceLine(jid: string | undefined): unknown {
  return jid ? html`<presence-line data-jid=${jid} .jid=${jid}></presence-line>` : "";
}

export function definePresenceLine(core: Core): void {
  let timer = 0;
  const updateIn = (ms: number) => {
    clearTimeout(timer);
    timer = window.setTimeout(() => void updateSubscriptions(core), ms);
  };
  setInterval(() => watched.forEach((jid) => void sendDirected(core, jid, true)), RENEW_MS);
  core.api.listen.on("addClientFeatures", () => core.api.disco.own.features.add(`${TEMPORARY}+notify`));
  core.api.elements.define("presence-line", class extends core.exports.CustomElement {
    static properties = { jid: {} }; // Lit may reuse the element for another user

    override connectedCallback() {
      super.connectedCallback();
      lines.add(this);
    }

    override disconnectedCallback() {
      super.disconnectedCallback();
      lines.delete(this);
      updateIn(LINGER_MS);
    }

    override render() {
      const jid = this.dataset.jid ?? "";
      const resources = isContact(core, jid) ? (ordinary.get(jid) ?? new Map<string, Element>()) : temporary.get(jid);
      if (!isContact(core, jid) && !watched.has(jid)) updateIn(100);
      if (!resources) return "";
      const [show, text] = describe(resources.values());
      return html`<span class="is-${show}" title=${text}>${text}</span>`;
    }
  });
  for (const name of ["converse-roster-contact", "converse-chat-heading", "converse-muc-occupant-list-item"]) {
    extend(core, name, (original, view) => {
      view.querySelector<typeof view>("presence-line")?.requestUpdate(); // the subscription may have changed
      return html`${original}${presenceLine(view.model?.get("jid"))}`;
    });
  }
}
