// SPDX-License-Identifier: Apache-2.0
// The user's choices. They are in a private PEP node, so every tab and browser has the same.
import { load, save } from "../connection/account";
import { child, NS, stx } from "../connection/xml";
import { type Language, language, setLanguage } from "../i18n";
import { isTemporary, me, publish, readItems, report } from "./client";
import { changedNow } from "./store";

const RETRY_MS = 3000;

export interface Status {
  show: "online" | "away" | "dnd";
  status: string;
}

export interface Invitation {
  jid: string;
  inviter: string;
  name: string;
  password: string;
}

const DEFAULTS = {
  show: "online" as Status["show"],
  status: "",
  savedStatuses: [] as Status[],
  /** Without input; 0: never. */
  awayMinutes: 15,
  isIdleOfferDeclined: false,
  /** Unanswered ones, to rooms that are not in the list. */
  invitations: [] as Invitation[],
  /** The time of the last announcement that the user has read. */
  announcementsRead: 0,
  hasSound: true,
  /** The offer to turn on desktop notifications. */
  isOfferDeclined: false,
  /** Which messages notify in a room without a level of its own. */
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
let isLoaded = false;
let isSaving = false;

/** The changes that the server has not stored, as without a quorum. This browser's tabs share them. */
const unsavedKey = () => `unsaved ${me}`;
const unsaved = () => load<Partial<Preferences>>(unsavedKey(), localStorage);

addEventListener("storage", ({ key, newValue }) => {
  if (key === unsavedKey() && newValue) apply({ ...preferences, ...unsaved() });
});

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
  try {
    const stored = JSON.parse(child(item, "preferences")?.textContent ?? "{}") as Record<
      string,
      unknown
    >;
    const valid = Object.entries(DEFAULTS).filter(
      ([key, value]) => stored[key]?.constructor === value.constructor,
    );
    apply({
      ...DEFAULTS,
      ...Object.fromEntries(valid.map(([key]) => [key, stored[key]])),
      ...unsaved(),
    });
  } catch {
    apply({ ...DEFAULTS, ...unsaved() });
  }
}

async function savePreferences(): Promise<void> {
  if (isSaving || !isLoaded) return;
  isSaving = true;
  for (let change; (change = localStorage.getItem(unsavedKey()));) {
    const text = JSON.stringify({ ...preferences, ...unsaved() });
    const saved = publish(
      NS.preferences,
      "current",
      stx`<preferences xmlns="${NS.preferences}">${text}</preferences>`,
    );
    if (await saved.then(() => false, isTemporary)) {
      await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      continue;
    }
    report(saved);
    if (localStorage.getItem(unsavedKey()) === change) localStorage.removeItem(unsavedKey());
  }
  isSaving = false;
}

export async function loadPreferences(): Promise<void> {
  receivePreferences((await readItems(NS.preferences))[0]);
  isLoaded = true;
  void savePreferences();
}

export function setPreferences(change: Partial<Preferences>): void {
  save(unsavedKey(), { ...unsaved(), ...change }, localStorage);
  apply({ ...preferences, ...change });
  void savePreferences();
}
