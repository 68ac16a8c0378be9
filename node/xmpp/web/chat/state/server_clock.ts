// SPDX-License-Identifier: Apache-2.0
// The age of a delayed message (XEP-0203) by the server's clock (XEP-0202), because the browser's may be wrong.
import { attribute, child, children, NS, stx, textOf } from "../connection/xml";
import { domain, iq } from "./client";

export const RECENT_MS = 5 * 60_000;

let offsetMs = 0;
/** When the page's first session began, by the server's clock. */
let openedAt = Infinity;

export async function readServerClock(): Promise<void> {
  const answer = await iq("get", domain, stx`<time xmlns="${NS.time}"/>`);
  const now = Date.parse(textOf(child(answer, "time"), "utc"));
  offsetMs = now - Date.now();
  openedAt = Math.min(openedAt, now);
}

/** When the message reached the last server that stamped it, or NaN. */
function stampOf(parent: Element): number {
  return Date.parse(attribute(children(parent, "delay").at(-1), "stamp"));
}

/** 0 if it has no stamp. */
export function ageMs(parent: Element): number {
  return Math.max(0, Date.now() + offsetMs - stampOf(parent)) || 0;
}

/** Whether it is live, or the open page has missed it during a short interruption. */
export function isRecent(message: Element): boolean {
  return (
    !child(message, "delay") || (stampOf(message) >= openedAt && ageMs(message) < RECENT_MS)
  );
}
