// SPDX-License-Identifier: Apache-2.0
// The start and the end of a session. A new session trusts nothing that the page had before: it reads the
// contacts, the list, the rooms and the open conversation from the server again.
import { forgetAccount, load, logouts, returnToLogin } from "../connection/account";
import { keepFresh, requireNewLogin, revoke } from "../connection/oauth";
import { AccessEnded } from "../connection/sasl";
import type { Stream } from "../connection/stream";
import { changePassword } from "../connection/uds";
import { NS, stx } from "../connection/xml";
import { t } from "../i18n";
import { ME } from "../model/item";
import { bare } from "../model/jid";
import { updateAlerts } from "./alerts";
import { countAnnouncements, loadAnnouncements } from "./announcements";
import { leaveCall } from "./call";
import { beginSession, iq, me, quietly, sessionNumber, stream } from "./client";
import { conversationOf, conversations } from "./conversation";
import {
  conversationsWithWork,
  forgetDrafts,
  type Leftover,
  leftovers,
  restoreDrafts,
  saveDrafts,
  typedFields,
} from "./drafts";
import { followFailover } from "./files";
import { assumeGuest, guest, loadAccess } from "./guest";
import { checkIdle, watchIdle } from "./idle";
import { list, loadList, onDegraded, onPeerUnreachable, onRefreshed, refresh } from "./inbox";
import { followEntry, joinRooms } from "./membership";
import { flushOutbox } from "./outbox";
import type { Address } from "./parse";
import { refreshPeople } from "./people";
import { flushPositions, publishEarlyPositions } from "./positions";
import { loadPreferences, onPreferences } from "./preferences";
import { broadcast, forgetPresence, loadServerFeatures, updateSubscriptions } from "./presence";
import { endPush } from "./push";
import { receive } from "./receive";
import { forgetOccupancy } from "./room";
import { loadBlocked, loadRoster, requests } from "./roster";
import { readServerClock } from "./server_clock";
import { loadScript } from "./scripts";
import { announce, forgetAnnounced, isAnnounced } from "./status";
import { batched, changed, onChange } from "./store";
import { followHistory, loadOpen, readIfSeen, view } from "./view";
import { closeNotifications } from "./worker";

const RETRY_MS = 10_000;
const QUORUM_MS = 3000; // between two requests that ask whether it is back
const SPOOL_MS = 15_000; // for the other nodes to commit what they have spooled
const LOGOUT_MS = 3000; // for revoking the tokens

let isLeaving = false;
let passwordChange = Promise.resolve();

/** Set if the session has ended with something unsent. The page then shows only that. */
export let farewell: { notice: string; unsent: Leftover[]; proceed: () => void } | undefined;

async function leave(notice: string): Promise<void> {
  if (isLeaving && notice) return;
  isLeaving = true;
  forgetDrafts();
  leaveCall();
  if (stream.account.isKept) await endPush(!notice && stream.isConnected);
  closeNotifications();
  await Promise.race([
    Promise.allSettled([stream.end(), revoke(stream.account)]),
    new Promise((resolve) => setTimeout(resolve, LOGOUT_MS)),
  ]);
  const unsent = notice ? leftovers() : [];
  if (unsent.length > 0) {
    forgetAccount(stream.account);
    await new Promise<void>((proceed) => {
      farewell = { notice, unsent, proceed };
      changed();
    });
    farewell = undefined;
  }
  returnToLogin(stream.account, notice);
}

export function logOut(): Promise<void> {
  logouts.postMessage(me);
  return leave("");
}

export function signInAgain(): Promise<void> {
  requireNewLogin();
  return leave(t("Sign in again, and then make the device password."));
}

/** The server ends the user's sessions as the change succeeds. */
export function changeOwnPassword(current: string, next: string): Promise<void> {
  const change = guest
    ? loadScript("guests").then((script) => script.changePassword(current, next))
    : changePassword(stream.account.home!, current, next);
  passwordChange = change.then(
    () => leave(t("Your password was changed. Sign in again.")),
    () => {},
  );
  return change;
}

/** Until it succeeds, or the session ends. */
async function keepTrying(action: () => Promise<void>): Promise<void> {
  for (
    const session = sessionNumber;
    session === sessionNumber;
    await new Promise((resolve) => setTimeout(resolve, RETRY_MS))
  ) {
    const attempt = action();
    quietly(attempt);
    if (
      await attempt.then(
        () => true,
        () => false,
      )
    )
      return;
  }
}

/** It follows the initial presence, so that no message falls between the archive and the live stream. */
function catchUp(): void {
  void loadList().then(
    () => view.open && !view.open.isListed && quietly(refresh(view.open.jid)),
  );
  void keepTrying(joinRooms);
  if (!guest) quietly(loadAnnouncements());
  if (!view.open?.room || list.isDegraded) void loadOpen();
}

/** Reads again what may lack the messages from a time without a quorum. */
async function repair(): Promise<void> {
  await publishEarlyPositions().catch(() => {});
  await loadList();
  for (const conversation of list.isDegraded ? [] : conversations.values()) {
    const { kind, counter } = conversation;
    if (kind !== "chat" || !counter.summary.newestId) continue;
    counter.forgetUnarchived(({ author }) => author !== ME);
    if (view.open === conversation) void conversation.readBack();
    else conversation.markStale();
  }
  await loadOpen();
  changed();
}

function followQuorum(): void {
  if (list.isDegraded) return void loadOpen(); // a room's join waits
  flushOutbox();
  void repair();
  setTimeout(() => void repair(), SPOOL_MS);
}

async function begin(): Promise<void> {
  const session = sessionNumber;
  forgetAnnounced();
  requests.clear();
  forgetPresence();
  forgetOccupancy();
  refreshPeople();
  for (const { counter, room } of conversations.values())
    if (room?.isLocal !== false) counter.forgetPosition(); // no server has that of another's room
  if (guest) await keepTrying(loadAccess);
  if (!guest) {
    quietly(iq("set", me, stx`<enable xmlns="${NS.carbons}"/>`));
    quietly(loadBlocked());
    quietly(loadServerFeatures());
    void keepTrying(loadRoster);
  }
  await keepTrying(loadPreferences); // they have the status
  if (session !== sessionNumber) return;
  announce(true);
  flushOutbox();
  catchUp();
  updateSubscriptions();
}

export function whyEnded(error: Error): string {
  return error instanceof AccessEnded
    ? error.message
    : t("Your session has ended. Sign in again.");
}

export function hasUnsaved(): boolean {
  return conversationsWithWork().size > 0 || typedFields().length > 0;
}

/** next: connected. */
export function startSession(next: Stream): void {
  keepFresh(next.account);
  assumeGuest(next.account.jid);
  addEventListener("focus", () => quietly(loadAccess())); // the sponsor may have moved the date
  onRefreshed(followEntry);
  onPeerUnreachable(batched(3 * RETRY_MS, () => quietly(joinRooms())));
  onDegraded(followQuorum);
  setInterval(() => list.isDegraded && stream.isConnected && quietly(refresh(me)), QUORUM_MS);
  watchIdle(announce);
  onPreferences(() => {
    checkIdle();
    announce();
    countAnnouncements();
    updateSubscriptions();
  });
  addEventListener("storage", () => {
    // another tab may have changed the returned messages
    for (const { timeline } of conversations.values()) timeline.invalidate();
    changed();
  });
  restoreDrafts(next.account.id);
  onChange(saveDrafts);
  onChange(followFailover);
  onChange(readIfSeen);
  onChange(updateAlerts);
  for (const event of ["focus", "visibilitychange"]) addEventListener(event, changed);
  for (const event of ["click", "keyup"]) addEventListener(event, changed, { once: true }); // it may play now
  addEventListener("popstate", followHistory);
  addEventListener(
    "beforeunload",
    (event) => (isLeaving ? farewell : hasUnsaved()) && event.preventDefault(),
  );
  setInterval(changed, 10 * 60_000); // "Today" becomes "Yesterday"
  logouts.onmessage = ({ data }) => data === me && void leave("");
  const open = load<Address>("open");
  view.open = open && conversationOf(open);
  void next.run({
    stanza: receive,
    changed,
    started() {
      beginSession(next, bare(next.jid));
      quietly(readServerClock());
      quietly(begin());
    },
    resumed() {
      if (!isAnnounced()) return;
      broadcast(); // the server may have given it another session's status
      catchUp();
    },
    closing: flushPositions,
    refused: (error) => void passwordChange.then(() => leave(whyEnded(error))),
  });
}
