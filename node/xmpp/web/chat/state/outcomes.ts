// SPDX-License-Identifier: Apache-2.0
// The IDs of the newest own messages that were returned, received or displayed. The archive does not show
// that, so they are in localStorage until the user logs out.

const IDS_MAX = 200; // of each outcome

type Outcome = "returned" | "received" | "displayed";

/** Whether the ID has the form that newId() gives. */
export const isPageId = (id: string) => /^[\da-f-]{36}$/.test(id);

const stored = (outcome: Outcome) => localStorage.getItem(outcome) ?? "";

export const hasOutcome = (id: string, outcome: Outcome) =>
  isPageId(id) && stored(outcome).includes(id);

export function setOutcome(id: string, outcome: Outcome, isSet = true): void {
  if (!isPageId(id) || hasOutcome(id, outcome) === isSet) return;
  const others = stored(outcome)
    .split(" ")
    .filter((one) => one && one !== id);
  localStorage.setItem(outcome, (isSet ? [...others, id] : others).slice(-IDS_MAX).join(" "));
}
