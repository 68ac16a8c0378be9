// SPDX-License-Identifier: Apache-2.0
// The signed-in user and the tokens. They are in sessionStorage, so they last as long as the tab.
// A password is only ever in memory.

export interface Cluster {
  /** The base URLs of its nodes' web services. */
  bases: string[];
  /** The path of the user's UDS resource. */
  userPath: string;
}

export interface Account {
  jid: string;
  /** The cluster that checks the user's password. */
  home?: Cluster;
  /** The IM servers of the service profile, primary first. */
  profile: string[];
  canChangePassword: boolean;
  oauth?: { access: string; refresh?: string; refreshAtMs: number };
  /** XEP-0484; only after a login by password. */
  fastToken?: string;
}

/** The user must sign in again, or cannot. The message is for the user. */
export class Refused extends Error {}

export function save(key: string, value: unknown): void {
  sessionStorage.setItem(key, JSON.stringify(value));
}

export function load<T>(key: string): T | undefined {
  return (JSON.parse(sessionStorage.getItem(key) ?? "null") as T | null) ?? undefined;
}

/** Loads and removes, so that a duplicate of this tab does not get the value too. */
export function take<T>(key: string): T | undefined {
  const value = load<T>(key);
  sessionStorage.removeItem(key);
  return value;
}

/** Forgets the session, and shows the login page with a notice. */
export function returnToLogin(notice: string): void {
  const clear = () => {
    sessionStorage.clear();
    save("notice", notice);
  };
  clear();
  addEventListener("pagehide", clear); // after the handlers that save state
  location.replace(location.pathname);
}

export function base64(value: string | Uint8Array): string {
  return btoa(String.fromCharCode(...(typeof value === "string" ? new TextEncoder().encode(value) : value)));
}
