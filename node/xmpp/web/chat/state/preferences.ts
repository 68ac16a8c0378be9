// SPDX-License-Identifier: Apache-2.0
// The user's choices. They are in a private PEP node, so every tab and browser has the same.
import { child, NS, stx } from "../connection/xml";
import { type Language, language, setLanguage } from "../i18n";
import { publish, readItems, report } from "./client";
import { changedNow } from "./store";

const DEFAULTS = {
  show: "online" as "online" | "away" | "dnd",
  status: "",
  hasSound: true,
  /** The offer to turn on desktop notifications. */
  isOfferDeclined: false,
  /** Which messages of rooms notify. */
  roomAlerts: "mentions" as "mentions" | "all",
  keywords: [] as string[],
  /** Those whose next "available" gives an alert. */
  awaited: [] as string[],
  theme: "system" as "system" | "light" | "dark",
  language: "" as Language | "",
};

export type Preferences = typeof DEFAULTS;

export let preferences = DEFAULTS;
let listener = () => {};
let unconfirmed = 0;
/** The user's changes before the stored preferences have arrived; undefined afterwards. */
let early: Partial<Preferences> | undefined = {};

export function onPreferences(next: () => void): void {
  listener = next;
}

function apply(next: Preferences): void {
  preferences = next;
  document.documentElement.dataset.theme = next.theme;
  if ((next.language === "en" || next.language === "ko") && next.language !== language)
    setLanguage(next.language);
  listener();
  changedNow();
}

export function receivePreferences(item: Element | undefined): void {
  if (unconfirmed > 0) return; // a later change of this tab replaces it
  try {
    const stored = JSON.parse(child(item, "preferences")?.textContent ?? "{}") as Record<
      string,
      unknown
    >;
    const valid = Object.entries(DEFAULTS).filter(
      ([key, value]) => stored[key]?.constructor === value.constructor,
    );
    apply({ ...DEFAULTS, ...Object.fromEntries(valid.map(([key]) => [key, stored[key]])) });
  } catch {
    apply(DEFAULTS);
  }
}

export async function loadPreferences(): Promise<void> {
  receivePreferences((await readItems(NS.preferences))[0]);
  const change = early ?? {};
  early = undefined;
  if (Object.keys(change).length > 0) setPreferences(change);
}

export function setPreferences(change: Partial<Preferences>): void {
  apply({ ...preferences, ...change });
  if (early) return void Object.assign(early, change);
  unconfirmed++;
  const payload = stx`<preferences xmlns="${NS.preferences}">${JSON.stringify(preferences)}</preferences>`;
  report(publish(NS.preferences, "current", payload).finally(() => unconfirmed--));
}
