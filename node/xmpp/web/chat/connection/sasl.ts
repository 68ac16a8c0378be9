// SPDX-License-Identifier: Apache-2.0
// SASL2 (XEP-0388) with an access token, a FAST token (XEP-0484) or a password.
import { t } from "../i18n";
import { isGuestAddress, localOf } from "../model/jid";
import { type Account, base64, Refused, saveAccount, withTokens } from "./account";
import { refresh } from "./oauth";
import type { Socket } from "./socket";
import { child, Strophe } from "./xml";

const SASL2 = 'xmlns="urn:xmpp:sasl:2"';
const FAST = 'xmlns="urn:xmpp:fast:0"';
const FAST_MECHANISM = "HT-SHA-256-NONE";
const SCRAM = {
  "SCRAM-SHA-512": Strophe.SASLSHA512,
  "SCRAM-SHA-256": Strophe.SASLSHA256,
  "SCRAM-SHA-1": Strophe.SASLSHA1,
};

export class AccessEnded extends Refused {
  constructor() {
    super(t("Your guest access has ended. The person who invited you can tell you more."));
  }
}

/** RFC 5801, 4 */
function saslName(name: string): string {
  return name.replaceAll("=", "=3D").replaceAll(",", "=2C");
}

function userAgent({ id }: Account): string {
  return `<user-agent id="${id}"/>`;
}

/** Returns <success/>, or undefined if the credentials are refused. */
async function exchange(
  socket: Socket,
  mechanism: string,
  initial: string | Uint8Array,
  inline: string,
  respond: (challenge: string) => string | Promise<string> = () => "\x01",
): Promise<Element | undefined> {
  socket.send(
    `<authenticate ${SASL2} mechanism="${mechanism}"><initial-response>${base64(initial)}</initial-response>${inline}</authenticate>`,
  );
  for (;;) {
    const reply = await socket.expect(["success", "failure", "challenge"]);
    if (reply.localName === "success") return reply;
    if (child(reply, "temporary-auth-failure")) throw new Error("temporary-auth-failure");
    if (child(reply, "account-disabled") && isGuestAddress(socket.jid)) throw new AccessEnded();
    if (reply.localName === "failure") return undefined;
    socket.send(
      `<response ${SASL2}>${base64(await respond(atob(reply.textContent)))}</response>`,
    );
  }
}

export async function withFastToken(
  socket: Socket,
  account: Account,
  inline: string,
  invalidate = false,
) {
  const { jid, fastToken } = account;
  if (!fastToken) return undefined;
  const encoder = new TextEncoder();
  const key = await crypto.subtle.importKey(
    "raw",
    encoder.encode(fastToken),
    { name: "HMAC", hash: "SHA-256" },
    false,
    ["sign"],
  );
  const proof = new Uint8Array(
    await crypto.subtle.sign("HMAC", key, encoder.encode("Initiator")),
  );
  const initial = new Uint8Array([...encoder.encode(`${localOf(jid)}\0`), ...proof]);
  return exchange(
    socket,
    FAST_MECHANISM,
    initial,
    `${userAgent(account)}<fast ${FAST} invalidate="${invalidate}"/>${inline}`,
  );
}

/** PLAIN comes first, because it also works for directory users in a domain that offers SCRAM. */
async function withPassword(socket: Socket, jid: string, password: string, inline: string) {
  const offer = child(socket.features, "authentication");
  const offered = [...(offer?.querySelectorAll("mechanism") ?? [])].map(
    (name) => name.textContent,
  );
  if (offered.includes(FAST_MECHANISM))
    inline += `<request-token ${FAST} mechanism="${FAST_MECHANISM}"/>`;
  if (offered.includes("PLAIN"))
    return exchange(socket, "PLAIN", `\0${localOf(jid)}\0${password}`, inline);
  const [name, Mechanism] = Object.entries(SCRAM).find(([one]) => offered.includes(one)) ?? [];
  if (!name || !Mechanism)
    throw new Refused(t("This server does not accept passwords from here."));
  const scram = new Mechanism();
  // These are the members of a Connection that SCRAM uses.
  const state = {
    authcid: saslName(localOf(jid)),
    pass: password.normalize("NFKC"),
    _sasl_data: {},
  } as unknown as InstanceType<typeof Strophe.Connection>;
  const initial = Uint8Array.from(scram.clientChallenge(state), (byte) => byte.charCodeAt(0));
  return exchange(
    socket,
    name,
    initial,
    inline,
    async (challenge) => (await scram.onChallenge(state, challenge)) || "",
  );
}

/** A token that only its own cluster can check (`--uds-tokens`) needs the identity. */
async function withAccessToken(socket: Socket, account: Account, inline: string) {
  const attempt = () =>
    exchange(
      socket,
      "OAUTHBEARER",
      `n,a=${saslName(account.jid)},\x01auth=Bearer ${account.oauth?.access}\x01\x01`,
      userAgent(account) + inline,
    );
  return (await attempt()) ?? refresh(account).then(attempt);
}

/** Returns <success/>. inline: elements for <authenticate/>. Rejects with Refused, or for a temporary cause. */
export async function authenticate(
  socket: Socket,
  account: Account,
  password: string | undefined,
  inline: string,
): Promise<Element> {
  if (socket.features.localName === "error")
    throw new Refused(t("The address or the password is wrong."));
  if (account.oauth) {
    const success = await withAccessToken(socket, account, inline);
    if (!success) throw new Refused(t("Your account is not enabled for chat."));
    return success;
  }
  return withTokens(account, "fast", async () => {
    let success = await withFastToken(socket, account, inline);
    if (!success && password !== undefined)
      success = await withPassword(socket, account.jid, password, userAgent(account) + inline);
    if (!success) throw new Refused(t("The address or the password is wrong."));
    account.fastToken = child(success, "token")?.getAttribute("token") ?? account.fastToken;
    saveAccount(account);
    return success;
  });
}
