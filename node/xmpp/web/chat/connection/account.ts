// SPDX-License-Identifier: Apache-2.0
// The signed-in user and the tokens. They are in sessionStorage, and so last as long as the tab, unless
// the user chose to stay signed in: then all tabs share them in localStorage. A password is only ever in memory.

const SHARED_MAX = 20; // logins whose tokens are kept for duplicated tabs
const STORAGE_MS = 100; // for a change of localStorage to reach the other tabs

export interface Cluster {
  /** The base URLs of its nodes' web services. */
  bases: string[];
  /** The path of the user's UDS resource. */
  userPath: string;
}

export interface Account {
  /** Of this login. It is also the user agent's ID, to which a FAST token belongs. */
  id: string;
  jid: string;
  marker?: string;
  /** Whether the user chose to stay signed in. */
  isKept: boolean;
  /** The cluster that checks the user's password. */
  home?: Cluster;
  /** The IM servers of the service profile, primary first. */
  profile: string[];
  canChangePassword: boolean;
  oauth?: { access: string; refresh?: string; refreshAtMs: number };
  /** XEP-0484; only after a login by password. */
  fastToken?: string;
  /** Encrypts the tokens that this tab shares with its duplicates. */
  key?: number[];
}

/** The user must sign in again, or cannot. The message is for the user. */
export class Refused extends Error {}

export function save(key: string, value: unknown, storage = sessionStorage): void {
  storage.setItem(key, JSON.stringify(value));
}

export function load<T>(key: string, storage = sessionStorage): T | undefined {
  return (JSON.parse(storage.getItem(key) ?? "null") as T | null) ?? undefined;
}

/** Loads and removes, so that a duplicate of this tab does not get the value too. */
export function take<T>(key: string): T | undefined {
  const value = load<T>(key);
  sessionStorage.removeItem(key);
  return value;
}

/** Tells the other tabs whose logout it is. */
export const logouts = new BroadcastChannel("logout");

/** A tab's account counts only while localStorage has its marker, so a logout also ends tabs that the browser has discarded. */
export function saveAccount(account: Account): void {
  if (!account.marker)
    localStorage.setItem(
      "marker",
      (account.marker = localStorage.getItem("marker") ?? crypto.randomUUID()),
    );
  if (account.marker !== localStorage.getItem("marker")) return;
  account.key ??= randomBytes(32);
  save("account", account, account.isKept ? localStorage : sessionStorage);
}

export function loadAccount(): Account | undefined {
  const account = load<Account>("account") ?? load<Account>("account", localStorage);
  if (account?.marker && account.marker !== localStorage.getItem("marker"))
    return void sessionStorage.clear();
  return account;
}

export function forgetAccount(account: Account | undefined): void {
  sessionStorage.clear();
  if (load<Account>("account", localStorage)?.id === account?.id)
    localStorage.removeItem("account");
}

const randomBytes = (count: number) => [...crypto.getRandomValues(new Uint8Array(count))];

interface SharedTokens {
  id: string;
  iv: number[];
  data: number[];
}

async function crypt(
  use: "encrypt" | "decrypt",
  key: number[],
  iv: number[],
  data: ArrayLike<number>,
) {
  const imported = await crypto.subtle.importKey("raw", new Uint8Array(key), "AES-GCM", false, [
    use,
  ]);
  return new Uint8Array(
    await crypto.subtle[use](
      { name: "AES-GCM", iv: new Uint8Array(iv) },
      imported,
      new Uint8Array(data),
    ),
  );
}

const sharedTokens = () => load<SharedTokens[]>("tokens", localStorage) ?? [];

/**
 * A duplicated tab has a copy of the tokens, and a rotated one works only once. So the newest are in
 * localStorage, encrypted with a key that ends with the last of these tabs.
 */
async function shareTokens(
  { id, key, marker, isKept }: Account,
  tokens: string,
): Promise<void> {
  if (isKept || !key) return;
  const iv = randomBytes(12);
  const data = [...(await crypt("encrypt", key, iv, new TextEncoder().encode(tokens)))];
  const others = sharedTokens().filter((one) => one.id !== id);
  if (marker === localStorage.getItem("marker"))
    save("tokens", [...others, { id, iv, data }].slice(-SHARED_MAX), localStorage);
}

async function newestTokens({ id, key, isKept }: Account): Promise<Partial<Account>> {
  const stored = load<Account>("account", localStorage);
  if (isKept) return stored?.id === id ? stored : {};
  const shared = sharedTokens().find((one) => one.id === id);
  const plain =
    shared &&
    key &&
    (await crypt("decrypt", key, shared.iv, shared.data).catch(() => undefined));
  return plain ? (JSON.parse(new TextDecoder().decode(plain)) as Partial<Account>) : {};
}

/** Runs an action that may replace a token, in one tab at a time and with the newest tokens. */
export async function withTokens<T>(
  account: Account,
  lock: string,
  action: () => Promise<T>,
): Promise<T> {
  const tokens = () => JSON.stringify({ oauth: account.oauth, fastToken: account.fastToken });
  if (!account.marker) return action(); // no other tab has this login yet
  return await navigator.locks.request(lock, async () => {
    Object.assign(account, await newestTokens(account));
    const before = tokens();
    const result = await action();
    if (tokens() !== before) {
      await shareTokens(account, tokens());
      await new Promise((resolve) => setTimeout(resolve, STORAGE_MS));
    }
    return result;
  });
}

/** Shows the login page. Without a notice the user has logged out, and the browser keeps nothing. */
export function returnToLogin(account: Account, notice: string): void {
  const clear = () => {
    forgetAccount(account);
    if (notice) save("notice", notice);
    else localStorage.clear();
  };
  clear();
  addEventListener("pagehide", clear); // after the handlers that save state
  location.replace(location.pathname);
}

/** The page of release 0.3 kept messages in IndexedDB. */
export async function deleteOldDatabases(): Promise<void> {
  for (const { name } of await indexedDB.databases())
    if (name?.startsWith("converse")) indexedDB.deleteDatabase(name);
}

export function base64(value: string | Uint8Array): string {
  const bytes = typeof value === "string" ? new TextEncoder().encode(value) : value;
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
