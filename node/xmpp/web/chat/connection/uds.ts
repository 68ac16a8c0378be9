// SPDX-License-Identifier: Apache-2.0
// User Data Services: the home cluster, the service profile and the password.
import { t } from "../i18n";
import { isGuestAddress } from "../model/jid";
import { type Account, base64, type Cluster, Refused } from "./account";
import { translateReason } from "./refusals";
import {
  firstOf,
  isOutside,
  LOOKUP_MS,
  type Node,
  request,
  requestAny,
  serviceUrl,
  site,
  Unreachable,
} from "./site";
import { child, parseXml, Strophe } from "./xml";

export const CLIENT_ID = "web-chat";

export interface Discovery {
  jid: string;
  /** The clusters that know the user: the telephony cluster first, then the central one. */
  clusters: Cluster[];
  central?: Cluster;
  /** The first of them, if it offers OAuth. */
  issuer?: Cluster;
  /** The servers that did not answer, and at which the user may have to log in by OAuth. */
  unreachable?: Unreachable;
  /** The web client of the peer cluster that serves this user. */
  peerUrl?: string;
}

interface Lookup {
  cluster: Cluster;
  home: URL;
  isHome: boolean;
  imAddress: string | null;
  /** Of a peer's user: the peer's name while it is unreachable, and the origins of its web client. */
  unreachable: string | null;
  publicUrl: string | null;
  webUrl: string | null;
}

interface Answer {
  found?: Lookup;
  /** The base URLs of a cluster that did not answer. */
  silent: string[];
}

function serverOf(url: URL): { host: string; port: number } {
  return { host: url.hostname, port: Number(url.port || 443) };
}

async function lookUp(bases: string[], name: string): Promise<Lookup | undefined> {
  const [base, reply] = await firstOf(bases, async (one) => {
    const response = await request(
      `${one}/cucm-uds/clusterUser?email=${encodeURIComponent(name)}`,
      {},
      LOOKUP_MS,
    );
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
    unreachable: result.getAttribute("unreachable"),
    publicUrl: result.getAttribute("publicUrl"),
    webUrl: result.getAttribute("webUrl"),
  };
}

/**
 * Whether a cluster issues tokens to this client. The token endpoint checks that before the rest
 * of the request, which is empty here. Any origin may read its answer.
 */
function offersOauth(bases: string[]): Promise<boolean> {
  return firstOf(bases, async (base) => {
    const options = { method: "POST", body: new URLSearchParams({ client_id: CLIENT_ID }) };
    const { status } = await request(`${base}/ssosp/oauth/token`, options, LOOKUP_MS);
    if (![400, 401, 403].includes(status)) throw new Error(`token: ${status}`);
    return status === 400;
  });
}

/** Asks any node of a cluster. A failure counts only if that cluster may offer OAuth to this client. */
async function ask(nodes: Node[], bases: string[], name: string): Promise<Answer> {
  try {
    return { found: await lookUp(bases, name), silent: [] };
  } catch {
    const matters =
      nodes.some(({ hasOauth }) => hasOauth) && (await offersOauth(bases).catch(() => true));
    return { silent: matters ? bases : [] };
  }
}

/** Inside, the page may contact only the clusters of site.json, so each is asked whether it is the home. */
async function findTelephonyCluster(name: string): Promise<Answer> {
  if (isOutside) {
    const { found, silent } = await ask(site.edge, [serviceUrl()], name);
    if (found) found.cluster.bases = [serviceUrl(serverOf(found.home))];
    return { found, silent };
  }
  const silent: string[] = [];
  const numbers = new Set(site.telephony.map(({ cluster }) => cluster));
  return Promise.any(
    [...numbers].map(async (number) => {
      const nodes = site.telephony.filter(({ cluster }) => cluster === number);
      const answer = await ask(nodes, nodes.map(serviceUrl), name);
      if (answer.found?.isHome) return answer;
      silent.push(...answer.silent);
      throw new Error("not the home cluster");
    }),
  ).catch(() => ({ silent }));
}

/** The home cluster if it offers OAuth. If it does not answer, it is added to `silent`. */
async function findIssuer(
  home: Cluster | undefined,
  nodes: Node[],
  silent: string[],
): Promise<Cluster | undefined> {
  if (!home) return undefined;
  try {
    return (await offersOauth(home.bases)) ? home : undefined;
  } catch {
    if (nodes.some(({ hasOauth }) => hasOauth)) silent.push(...home.bases);
    return undefined;
  }
}

/** The web client of a peer's user. From outside or at a public URL, the peer's nodes are out of reach. */
function peerChatUrl({ home, unreachable, publicUrl, webUrl }: Lookup): string {
  if (unreachable)
    throw new Refused(t("Your home cluster {0} is unreachable. Try again later.", unreachable));
  const node = webUrl ?? `https://${home.hostname}:${site.webPort}`;
  const origin = site.isPublic || isOutside ? publicUrl : node;
  if (!origin || origin === location.origin)
    throw new Refused(
      t(
        "Your account is on another cluster. Ask your administrator for the address of its chat.",
      ),
    );
  return `${origin}/chat/`;
}

/** A name that no cluster knows is taken as the IM address. A guest has only a password, and only here. */
export async function discover(name: string): Promise<Discovery> {
  const address = (name.includes("@") ? name : `${name}@${site.domain}`).toLowerCase();
  if (isGuestAddress(address)) return { jid: address, clusters: [] };
  const [telephony, { found, ...own }] = await Promise.all([
    findTelephonyCluster(name),
    ask(site.nodes, site.nodes.map(serviceUrl), name),
  ]);
  const central = found?.isHome ? found.cluster : undefined;
  const clusters = [telephony.found?.cluster, central].filter(
    (cluster) => cluster !== undefined,
  );
  const silent = telephony.found ? [] : [...telephony.silent, ...own.silent];
  const issuer = await findIssuer(
    clusters[0],
    telephony.found ? [...site.telephony, ...site.edge] : site.nodes,
    silent,
  );
  return {
    jid: found?.imAddress ?? address,
    clusters,
    central,
    issuer,
    unreachable: silent.length > 0 ? new Unreachable(silent) : undefined,
    peerUrl: found && !central ? peerChatUrl(found) : undefined,
  };
}

export function basic(cluster: Cluster, password: string): string {
  return `Basic ${base64(`${decodeURIComponent(cluster.userPath.replace(/.*\//, ""))}:${password}`)}`;
}

async function readProfile(base: string, uri: string): Promise<string[]> {
  const url = new URL(uri);
  const server = { ...serverOf(url), host: new URL(base).hostname };
  const profile = parseXml(
    await (await request(serviceUrl(server) + url.pathname, {}, LOOKUP_MS)).text(),
  );
  return [...profile.querySelectorAll("IMandPresence Address")]
    .map((address) => address.textContent)
    .filter(Boolean);
}

/** Reads the user's entry and service profile. Without a profile any node serves the user, and behind a proxy that chooses. */
export async function readUser(
  cluster: Cluster,
  authorization: string,
): Promise<Pick<Account, "profile" | "canChangePassword">> {
  const response = await requestAny(cluster.bases, cluster.userPath, {
    headers: { authorization },
  });
  const user = parseXml(await response.text());
  if (response.status === 401) throw new Refused(t("The address or the password is wrong."));
  if (response.status === 403)
    throw new Refused(
      t("You signed in with another account than the address that you entered."),
    );
  if (!response.ok) throw new Error(user.textContent);
  const type = child(user, "accountType");
  const uri = child(child(user, "serviceProfile"), "uri")?.textContent;
  return {
    profile:
      uri && !isOutside && !site.isPublic
        ? await readProfile(response.url, uri).catch(() => [])
        : [],
    canChangePassword:
      type?.getAttribute("useLdapAuth") === "false" && !type.hasAttribute("ssoOnly"),
  };
}

export async function changePassword(
  cluster: Cluster,
  current: string,
  next: string,
): Promise<void> {
  const response = await requestAny(cluster.bases, `${cluster.userPath}/credentials`, {
    method: "PUT",
    headers: { authorization: basic(cluster, current), "content-type": "application/xml" },
    body: `<credentials><password>${Strophe.xmlescape(next)}</password></credentials>`,
  });
  if (response.ok) return;
  const reason = parseXml(await response.text()).textContent;
  throw new Refused(
    response.status === 401 && !isOutside
      ? t("The current password is wrong.")
      : translateReason(reason) || t("The password could not be changed."),
  );
}
