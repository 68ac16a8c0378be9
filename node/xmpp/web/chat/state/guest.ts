// SPDX-License-Identifier: Apache-2.0
// Whether the user is a guest, and the way to the script with the screens about guests.
import { attribute, child, NS, stx } from "../connection/xml";
import type * as Guests from "../guest/main";
import { isGuestAddress } from "../model/jid";
import { iq, me, report } from "./client";
import { loadScript } from "./scripts";
import { changed } from "./store";

/** Only if the user is a guest. `until` is 0 before the server has answered. */
export let guest: { name: string; until: number } | undefined;

export function assumeGuest(jid: string): void {
  if (isGuestAddress(jid)) guest = { name: "", until: 0 };
}

export async function loadAccess(): Promise<void> {
  if (!guest) return;
  const status = child(await iq("get", me, stx`<status xmlns="${NS.guest}"/>`), "status");
  const until = Date.parse(attribute(status, "until"));
  guest = until ? { name: attribute(status, "name"), until } : undefined;
  changed();
}

/** The secret, if the page's fragment is a guest's link. */
export function secretIn(fragment = ""): string | undefined {
  return /^guest=(.*)/.exec(fragment)?.[1];
}

export function withGuests(action: (script: typeof Guests) => unknown): void {
  report(loadScript("guests").then(action));
}
