// SPDX-License-Identifier: Apache-2.0
// While a tab shares the screen, no tab and no push message shows a sender or a text.

const LOCK = "sharing";

export async function isSharingScreen(): Promise<boolean> {
  const { held = [] } = await navigator.locks.query();
  return held.some(({ name }) => name === LOCK);
}

/** Returns the function that ends it. */
export function beginSharing(): () => void {
  let end = () => {};
  const ended = new Promise<void>((resolve) => (end = resolve));
  void navigator.locks.request(LOCK, { mode: "shared" }, () => ended);
  return end;
}
