// SPDX-License-Identifier: Apache-2.0
// Whether the user has left. With the user's permission, the Idle Detection API reports input in any program,
// and a locked screen. Otherwise only input in this browser's chat tabs counts.
import { preferences } from "./preferences";

const CHECK_MS = 10_000;
const DETECTOR_MS = 60_000; // the API's lowest threshold

interface Detector extends EventTarget {
  userState: "active" | "idle" | null;
  screenState: "locked" | "unlocked" | null;
  start(options: { threshold: number }): Promise<void>;
}

const { IdleDetector } = window as {
  IdleDetector?: { new (): Detector; requestPermission(): Promise<PermissionState> };
};
const tabs = new BroadcastChannel("input");
let detector: Detector | undefined;
let [activeAt, sharedAt] = [Date.now(), 0];
let listener = () => {};

/** The time of the last input; 0 while the user is there. */
export let idleSince = 0;
/** Undefined if the browser lacks the API. */
export let idlePermission: PermissionState | undefined;

/** Also after a change of the preferences. */
export function checkIdle(): void {
  const { awayMinutes } = preferences;
  const isLocked = detector?.screenState === "locked";
  if (detector?.userState === "active" && !isLocked) activeAt = Date.now();
  const isIdle = isLocked || (awayMinutes > 0 && Date.now() - activeAt >= awayMinutes * 60_000);
  if (isIdle === idleSince > 0) return;
  idleSince = isIdle ? activeAt : 0;
  listener();
}

function noteInput(): void {
  activeAt = Date.now();
  if (idleSince || activeAt - sharedAt > CHECK_MS) tabs.postMessage((sharedAt = activeAt));
  checkIdle();
}

async function followPermission(state: PermissionState): Promise<void> {
  idlePermission = state;
  detector = state === "granted" ? new IdleDetector!() : undefined;
  detector?.addEventListener("change", checkIdle);
  listener();
  await detector?.start({ threshold: DETECTOR_MS }).catch(() => {});
}

/** Browsers ask only after a click. */
export function askIdlePermission(): void {
  void IdleDetector?.requestPermission();
}

export function watchIdle(next: () => void): void {
  listener = next;
  for (const event of ["pointermove", "pointerdown", "keydown", "input", "wheel"])
    addEventListener(event, noteInput, { capture: true, passive: true });
  tabs.onmessage = () => {
    activeAt = Date.now();
    checkIdle();
  };
  setInterval(checkIdle, CHECK_MS);
  noteInput();
  if (IdleDetector)
    void navigator.permissions
      .query({ name: "idle-detection" as PermissionName })
      .then((permission) => {
        permission.onchange = () => void followPermission(permission.state);
        return followPermission(permission.state);
      });
}
