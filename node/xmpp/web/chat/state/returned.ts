// SPDX-License-Identifier: Apache-2.0
// The IDs of the newest own messages that were returned after the archive had them. The archive does not show that,
// so they are in localStorage until the user logs out.

const RETURNED_MAX = 200;

/** Whether the ID has the form that newId() gives. */
export const isPageId = (id: string) => /^[\da-f-]{36}$/.test(id);

const stored = () => localStorage.getItem("returned") ?? "";

export const wasReturned = (id: string) => isPageId(id) && stored().includes(id);

export function setReturned(id: string, isReturned: boolean): void {
  if (!isPageId(id) || wasReturned(id) === isReturned) return;
  const others = stored()
    .split(" ")
    .filter((one) => one && one !== id);
  localStorage.setItem(
    "returned",
    (isReturned ? [...others, id] : others).slice(-RETURNED_MAX).join(" "),
  );
}
