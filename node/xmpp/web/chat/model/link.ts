// SPDX-License-Identifier: Apache-2.0
// Links to people, rooms and messages: xmpp: URIs (RFC 5122, XEP-0147), which the page also takes as its fragment.
import { bare, isAddress } from "./jid";

export interface Link {
  jid: string;
  isRoom: boolean;
  /** A draft. */
  body?: string;
  /** A message's stanza ID. In a chat, `from` is the user who made the link. */
  id?: string;
  from?: string;
}

export function writeLink({ jid, isRoom, ...keys }: Link): string {
  const encode = (text: string) => encodeURIComponent(text).replace("%40", "@");
  const pairs = Object.entries(keys)
    .map(([key, value]) => (value ? `;${key}=${encode(value)}` : ""))
    .join("");
  return `xmpp:${encode(jid)}${isRoom ? "?join" : pairs && "?message"}${pairs}`;
}

export function readLink(text: string): Link | undefined {
  try {
    // A protocol handler gets the whole URI percent-encoded.
    const uri = /^xmpp%3a/i.test(text) ? decodeURIComponent(text) : text;
    const [, path = "", query = ""] =
      /^xmpp:(?:\/\/[^/]*\/)?([^?#]*)\??([^#]*)/i.exec(uri) ?? [];
    const jid = bare(decodeURIComponent(path)).toLowerCase();
    const [type, ...pairs] = query.split(";");
    const link: Link = { jid, isRoom: type === "join" };
    for (const key of ["body", "id", "from"] as const) {
      const pair = pairs.find((one) => one.startsWith(`${key}=`));
      if (pair) link[key] = decodeURIComponent(pair.slice(key.length + 1));
    }
    return isAddress(jid) && isAddress(link.from ?? jid) ? link : undefined;
  } catch {
    return undefined; // bad percent-encoding
  }
}
