// SPDX-License-Identifier: Apache-2.0
// The requests about guests (docs/reference/protocol/guest-requests.md).
import type { Stanza } from "../connection/xml";
import {
  attribute,
  child,
  children,
  iq,
  locale,
  NS,
  Refused,
  site,
  StanzaError,
  stx,
  t,
  translateReason,
} from "../shared";

const REQUEST_MS = 30_000;
const ADDRESS_DIGITS = 12;

export function dayOf(time: string | number): string {
  return new Date(time).toLocaleDateString(locale(), { dateStyle: "long" });
}

/** The server's reason, in the user's language if the page knows it. */
function reasonOf(text: string): string {
  return translateReason(text) || `${text.charAt(0).toUpperCase()}${text.slice(1)}.`;
}

// ---- Links

export interface Offer {
  room: string;
  roomName: string;
  until: string;
}

/** The link is spent, expired, revoked or invented. */
export class BadLink extends Refused {
  constructor() {
    super(t("This link is not valid any more. Ask the person who invited you for a new one."));
  }
}

/** Rejects with Refused if the server has certainly changed nothing. */
async function post<T>(action: string, fields: Record<string, string>): Promise<T> {
  const response = await fetch(`guest/${action}`, {
    method: "POST",
    body: new URLSearchParams(fields),
    signal: AbortSignal.timeout(REQUEST_MS),
  });
  if (response.status >= 500) throw new Error(`${action}: ${response.status}`);
  const answer = (await response.json()) as T & { error?: string; text: string };
  if (answer.error === "link") throw new BadLink();
  if (answer.error === "name")
    throw new Refused(
      t("This name cannot be used. Try a shorter one, with letters and digits."),
    );
  if (answer.error) throw new Refused(reasonOf(answer.text));
  return answer;
}

export function look(secret: string): Promise<Offer> {
  return post("look", { secret });
}

export function accept(secret: string, name: string, password: string): Promise<unknown> {
  return post("accept", { secret, name, password });
}

/** The address that the link gives a new guest. It is known even if the server's answer is lost. */
export async function addressOf(secret: string): Promise<string> {
  const hash = await crypto.subtle.digest(
    "SHA-256",
    new TextEncoder().encode(`address:${secret}`),
  );
  const digits = Array.from(new Uint8Array(hash), (byte) => byte.toString(16).padStart(2, "0"));
  return `guest-${digits.join("").slice(0, ADDRESS_DIGITS)}@${site.domain}`;
}

// ---- XMPP

/** These refusals name their cause better than their condition does. */
export async function change(to: string, payload: Stanza): Promise<Element | undefined> {
  try {
    return child(await iq("set", to, payload));
  } catch (error) {
    throw error instanceof StanzaError && error.text
      ? new Refused(reasonOf(error.text))
      : error;
  }
}

function attributes<Name extends string>(element: Element | undefined, ...names: Name[]) {
  const entries = names.map((name) => [name, attribute(element, name)]);
  return Object.fromEntries(entries) as Record<Name, string>;
}

export type Listing = Awaited<ReturnType<typeof readGuests>>;

/** to: a room, or the user's own address. */
export async function readGuests(to: string) {
  const list = child(await iq("get", to, stx`<guests xmlns="${NS.guest}"/>`));
  return {
    days: Number(attribute(list, "days")),
    daysMax: Number(attribute(list, "days-max")),
    guests: children(list, "guest").map((one) =>
      attributes(one, "jid", "name", "sponsor", "until", "lapsed"),
    ),
    invitations: children(list, "invitation").map((one) =>
      attributes(one, "id", "room", "sponsor", "note", "until", "expires"),
    ),
  };
}

export async function invite(room: string, note: string, until: string) {
  const request = stx`<invite xmlns="${NS.guest}" note="${note}" until="${until}"/>`;
  return attributes(await change(room, request), "link", "expires");
}
