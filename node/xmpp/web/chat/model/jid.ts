// SPDX-License-Identifier: Apache-2.0
// The parts of an XMPP address (RFC 7622).

export function bare(jid: string): string {
  return jid.split("/", 1)[0]!;
}

export function resourceOf(jid: string): string {
  return jid.slice(bare(jid).length + 1);
}

export function domainOf(jid: string): string {
  return bare(jid).replace(/.*@/, "");
}

export function localOf(jid: string): string {
  return bare(jid).replace(/@.*/, "");
}

/** The form of the addresses that the server gives guests. */
export function isGuestAddress(jid = ""): boolean {
  return /^guest-[0-9a-f]{12}(@|$)/.test(jid);
}

/** Whether typed text is a user's or a room's bare address. */
export function isAddress(text: string): boolean {
  return /^[^\s"&'/:<>@]+@[^\s"&'/:<>@]+\.[^\s"&'/:<>@.]+$/.test(text);
}

/** A local part for a room of that name; empty if the name has no letters or digits. */
export function slug(name: string): string {
  return [
    ...name
      .normalize("NFKC")
      .toLowerCase()
      .replace(/[^a-z0-9가-힣]+/g, "-"),
  ]
    .slice(0, 40)
    .join("")
    .replace(/^-|-$/g, "");
}
