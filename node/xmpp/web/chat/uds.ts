// SPDX-License-Identifier: Apache-2.0
// User Data Services: the home cluster, the service profile and the password.
import { type Account, base64, type Cluster, Refused } from "./account";
import { child, parseXml, Strophe } from "./converse";
import { t } from "./i18n";
import { firstOf, isOutside, request, requestAny, serviceUrl, site } from "./site";

const LOOKUP_MS = 4000;

export interface Discovery {
  jid: string;
  /** The clusters that know the user: the telephony cluster first, then the central one. */
  clusters: Cluster[];
  central?: Cluster;
  /** The web client of the peer cluster that serves this user. */
  peerUrl?: string;
}

interface Lookup {
  cluster: Cluster;
  home: URL;
  isHome: boolean;
  imAddress: string | null;
}

function serverOf(url: URL): { host: string; port: number } {
  return { host: url.hostname, port: Number(url.port || 443) };
}

async function lookUp(bases: string[], name: string): Promise<Lookup | undefined> {
  const [base, reply] = await firstOf(bases, async (one) => {
    const response = await request(`${one}/cucm-uds/clusterUser?email=${encodeURIComponent(name)}`, {}, LOOKUP_MS);
    if (!response.ok) throw new Error(`clusterUser: ${response.status}`);
    return [one, parseXml(await response.text())] as const;
  });
  const result = child(reply, "result");
  if (result?.getAttribute("found") !== "true") return undefined;
  const home = new URL(result.getAttribute("uri") ?? "");
  return {
    cluster: { bases: [...new Set([base, ...bases])], userPath: home.pathname },
    home,
    isHome: home.origin === new URL(reply.getAttribute("uri") ?? "").origin,
    imAddress: result.getAttribute("imAddress"),
  };
}

/** Inside, the page may contact only the clusters of site.json, so each is asked whether it is the home. */
async function findTelephonyCluster(name: string): Promise<Cluster | undefined> {
  if (isOutside) {
    const found = await lookUp([serviceUrl()], name);
    return found && { ...found.cluster, bases: [serviceUrl(serverOf(found.home))] };
  }
  return Promise.any(site.telephony.map(async (server) => {
    const found = await lookUp([serviceUrl(server)], name);
    if (!found?.isHome) throw new Error("not the home cluster");
    return found.cluster;
  }));
}

/** A name that no cluster knows is taken as the IM address. */
export async function discover(name: string): Promise<Discovery> {
  const [telephony, found] = await Promise.all([
    findTelephonyCluster(name).catch(() => undefined),
    lookUp(site.nodes.map(serviceUrl), name).catch(() => undefined),
  ]);
  const central = found?.isHome ? found.cluster : undefined;
  return {
    jid: found?.imAddress ?? (name.includes("@") ? name : `${name}@${site.domain}`).toLowerCase(),
    clusters: [telephony, central].filter((cluster) => cluster !== undefined),
    central,
    peerUrl: found && !central && !isOutside ? `https://${found.home.hostname}:${site.webPort}/chat/` : undefined,
  };
}

export function basic(cluster: Cluster, password: string): string {
  return `Basic ${base64(`${decodeURIComponent(cluster.userPath.replace(/.*\//, ""))}:${password}`)}`;
}

async function readProfile(base: string, uri: string): Promise<string[]> {
  const url = new URL(uri);
  const server = { ...serverOf(url), host: new URL(base).hostname };
  const profile = parseXml(await (await request(serviceUrl(server) + url.pathname, {}, LOOKUP_MS)).text());
  return [...profile.querySelectorAll("IMandPresence Address")].map((address) => address.textContent).filter(Boolean);
}

/** Reads the user's entry and service profile. Without a profile any node serves the user, and outside the proxy chooses. */
export async function readUser(cluster: Cluster, authorization: string): Promise<Pick<Account, "profile" | "canChangePassword">> {
  const response = await requestAny(cluster.bases, cluster.userPath, { headers: { authorization } });
  const user = parseXml(await response.text());
  if (response.status === 401) throw new Refused(t("The address or the password is wrong."));
  if (response.status === 403) throw new Refused(t("You signed in with another account than the address that you entered."));
  if (!response.ok) throw new Error(user.textContent);
  const uri = child(child(user, "serviceProfile"), "uri")?.textContent;
  return {
    profile: uri && !isOutside ? await readProfile(response.url, uri).catch(() => []) : [],
    canChangePassword: child(user, "accountType")?.getAttribute("useLdapAuth") === "false",
  };
}

export async function changePassword(cluster: Cluster, current: string, next: string): Promise<void> {
  const response = await requestAny(cluster.bases, `${cluster.userPath}/credentials`, {
    method: "PUT",
    headers: { authorization: basic(cluster, current), "content-type": "application/xml" },
    body: `<credentials><password>${Strophe.xmlescape(next)}</password></credentials>`,
  });
  if (response.ok) return;
  const reason = parseXml(await response.text()).textContent;
  throw new Refused(response.status === 401 && !isOutside ? t("The current password is wrong.") : reason);
}
