// SPDX-License-Identifier: Apache-2.0
// This session's presence: the status that the user has chosen, unless the user is idle or on a call.
import { NS, type Stanza, stx } from "../connection/xml";
import { isQuiet } from "../model/quiet";
import { idleSince } from "./idle";
import { preferences, type Status } from "./preferences";
import { activityOf, broadcast, ownStates, type State } from "./presence";
import { sendStatusToRooms } from "./room";
import { changed } from "./store";

const CHECK_MS = 60_000;

let timer = 0;
let isOnCall = false;
/** What the last broadcast said; undefined before the initial presence. */
let announced: string | undefined;

/** Available, once its end time has passed. */
export function chosenStatus(): Status & { until: number } {
  const { show, status, statusUntil: until } = preferences;
  return until && until <= Date.now()
    ? { show: "online", status: "", until: 0 }
    : { show, status, until };
}

export function sessionState(): State {
  const { show, status } = chosenStatus();
  if (isOnCall && show !== "dnd") return { show: "dnd", status: "On a call" };
  return { show: idleSince && show === "online" ? "away" : show, status };
}

export function statusPayload(): (Stanza | "")[] {
  const { show, status } = sessionState();
  return [
    show === "online" ? "" : stx`<show>${show}</show>`,
    status && stx`<status>${status}</status>`,
    // With an activity, the server does not set Do Not Disturb on the desk phone.
    isOnCall && chosenStatus().show !== "dnd"
      ? stx`<activities xmlns="urn:ietf:params:xml:ns:pidf:rpid"><on-the-phone/></activities>`
      : "",
    idleSince && !isOnCall
      ? stx`<idle xmlns="${NS.idle}" since="${new Date(idleSince).toISOString()}"/>`
      : "",
  ];
}

/** Do Not Disturb on any of the user's devices. A call or a meeting does not count. */
export function isUndisturbed(): boolean {
  return (
    chosenStatus().show === "dnd" ||
    ownStates().some((state) => state.show === "dnd" && !activityOf(state))
  );
}

export function isSilenced(): boolean {
  return isUndisturbed() || isQuiet(preferences.quietHours, Date.now());
}

export const isAnnounced = () => announced !== undefined;

export function forgetAnnounced(): void {
  announced = undefined;
}

/** Sends the presence if it has changed. */
export function announce(isInitial = false): void {
  const state = statusPayload().map(String).join();
  const { until } = chosenStatus();
  clearTimeout(timer);
  // A timer is suspended while the computer sleeps.
  if (until) timer = window.setTimeout(announce, Math.min(until - Date.now(), CHECK_MS));
  changed();
  if (state === announced || !(isInitial || isAnnounced())) return;
  announced = state;
  broadcast();
  sendStatusToRooms();
}

export function setOnCall(next: boolean): void {
  isOnCall = next;
  announce();
}
