// SPDX-License-Identifier: Apache-2.0
// SASL2 (XEP-0388) with an access token, a FAST token (XEP-0484) or a password.
import { type Account, base64, Refused, save } from "./account";
import { child, type ScramState, Strophe } from "./converse";
import { t } from "./i18n";
import { refresh } from "./oauth";
import type { Socket } from "./socket";

const SASL2 = 'xmlns="urn:xmpp:sasl:2"';
const FAST = 'xmlns="urn:xmpp:fast:0"';
const FAST_MECHANISM = "HT-SHA-256-NONE";
const SCRAM = { "SCRAM-SHA-512": Strophe.SASLSHA512, "SCRAM-SHA-256": Strophe.SASLSHA256, "SCRAM-SHA-1": Strophe.SASLSHA1 };

/** One for each tab, because a new token replaces the earlier one of the same client. */
function userAgent(): string {
  const id = sessionStorage.getItem("user-agent") ?? crypto.randomUUID();
  sessionStorage.setItem("user-agent", id);
  return `<user-agent id="${id}"/>`;
}

/** Returns <success/>, or undefined if the credentials are refused. */
async function exchange(socket: Socket, mechanism: string, initial: string | Uint8Array, inline: string,
                        respond: (challenge: string) => string | Promise<string> = () => "\x01"): Promise<Element | undefined> {
  socket.send(`<authenticate ${SASL2} mechanism="${mechanism}"><initial-response>${base64(initial)}</initial-response>` +
    `${userAgent()}${inline}</authenticate>`);
  for (;;) {
    const reply = await socket.expect(["success", "failure", "challenge"]);
    if (reply.localName === "success") return reply;
    if (child(reply, "temporary-auth-failure")) throw new Error("temporary-auth-failure");
    if (reply.localName === "failure") return undefined;
    socket.send(`<response ${SASL2}>${base64(await respond(atob(reply.textContent)))}</response>`);
  }
}

function localPart(jid: string): string {
  return jid.replace(/@.*/, "");
}

export async function withFastToken(socket: Socket, { jid, fastToken }: Account, inline: string, invalidate = false) {
  if (!fastToken) return undefined;
  const encoder = new TextEncoder();
  const key = await crypto.subtle.importKey("raw", encoder.encode(fastToken), { name: "HMAC", hash: "SHA-256" }, false, ["sign"]);
  const proof = new Uint8Array(await crypto.subtle.sign("HMAC", key, encoder.encode("Initiator")));
  const initial = new Uint8Array([...encoder.encode(`${localPart(jid)}\0`), ...proof]);
  return exchange(socket, FAST_MECHANISM, initial, `<fast ${FAST} invalidate="${invalidate}"/>${inline}`);
}

/** PLAIN comes first, because it also works for directory users in a domain that offers SCRAM. */
async function withPassword(socket: Socket, jid: string, password: string, inline: string) {
  const offer = child(socket.features, "authentication");
  const offered = [...(offer?.querySelectorAll("mechanism") ?? [])].map((name) => name.textContent);
  if (offered.includes(FAST_MECHANISM)) inline += `<request-token ${FAST} mechanism="${FAST_MECHANISM}"/>`;
  if (offered.includes("PLAIN")) return exchange(socket, "PLAIN", `\0${localPart(jid)}\0${password}`, inline);
  const [name, Mechanism] = Object.entries(SCRAM).find(([one]) => offered.includes(one)) ?? [];
  if (!name || !Mechanism) throw new Refused(t("This server does not accept passwords from here."));
  const scram = new Mechanism();
  const authcid = localPart(jid).replaceAll("=", "=3D").replaceAll(",", "=2C");
  const state: ScramState = { authcid, pass: password.normalize("NFKC"), _sasl_data: {} };
  const initial = Uint8Array.from(scram.clientChallenge(state), (byte) => byte.charCodeAt(0));
  return exchange(socket, name, initial, inline, (challenge) => scram.onChallenge(state, challenge));
}

async function withAccessToken(socket: Socket, account: Account, inline: string) {
  const attempt = () => exchange(socket, "OAUTHBEARER", `n,,\x01auth=Bearer ${account.oauth?.access}\x01\x01`, inline);
  return (await attempt()) ?? refresh(account).then(attempt);
}

/** Returns <success/>. inline: elements for <authenticate/>. Rejects with Refused, or for a temporary cause. */
export async function authenticate(socket: Socket, account: Account, password: string | undefined, inline: string): Promise<Element> {
  if (socket.features.localName === "error") throw new Refused(t("The address or the password is wrong."));
  let success = await (account.oauth ? withAccessToken : withFastToken)(socket, account, inline);
  if (!success && password !== undefined) success = await withPassword(socket, account.jid, password, inline);
  if (!success && account.oauth) throw new Refused(t("Your account is not enabled for chat."));
  if (!success) throw new Refused(t("The address or the password is wrong."));
  account.fastToken = child(success, "token")?.getAttribute("token") ?? account.fastToken;
  save("account", account);
  return success;
}
