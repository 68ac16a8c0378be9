// SPDX-License-Identifier: Apache-2.0
// The users of this cluster and its peers (XEP-0055).
import { child, type Core, stx } from "./converse";

export interface Person {
  jid: string;
  name: string;
}

/** Whether the directory has users in a domain. */
const domains = new Map<string, Promise<boolean>>();

function domainOf(jid: string): string {
  return jid.replace(/.*@/, "");
}

export async function search(core: Core, text: string): Promise<Person[]> {
  const result = await core.api.sendIQ(stx`<iq xmlns="jabber:client" type="set" to="${core.session.get("domain")}">
    <query xmlns="jabber:iq:search"><name>${text}</name></query></iq>`);
  return [...result.querySelectorAll("query > item")].map((item) => {
    const [name, first, last] = ["name", "first", "last"].map((field) => child(item, field)?.textContent ?? "");
    const jid = item.getAttribute("jid") ?? "";
    domains.set(domainOf(jid), Promise.resolve(true));
    return { jid, name: name || `${first} ${last}`.trim() || jid };
  });
}

/** False for a user of another server, or if the directory cannot be searched. */
export async function isColleague(core: Core, jid: string): Promise<boolean> {
  const domain = domainOf(jid);
  if (domain === core.session.get("domain")) return true;
  if (!domains.has(domain))
    domains.set(domain, search(core, jid).then((people) => people.some((one) => one.jid === jid), () => false));
  return domains.get(domain)!;
}
