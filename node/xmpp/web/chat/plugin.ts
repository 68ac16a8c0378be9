// SPDX-License-Identifier: Apache-2.0
// The Converse plugin: puts Strophe on top of the stream, and adds our elements.
import { returnToLogin } from "./account";
import { adjust } from "./adjust";
import { type Core, extend, html, parseXml, Strophe } from "./converse";
import { useConnectedNodeForFiles } from "./files";
import { offerHistorySearch } from "./history";
import { languageButton, t } from "./i18n";
import { revoke } from "./oauth";
import { definePasswordForm } from "./password";
import * as presence from "./presence";
import { defineSearch } from "./search";
import type { Stream } from "./stream";

const LOGOUT_MS = 3000; // for revoking the tokens
const ROSTER_MS = 5000;

/** The stream is already authenticated and bound, so Strophe is only told that it is connected. */
function replaceTransport(core: Core, stream: Stream, connected: () => void): void {
  const connection = core.api.connection.get();
  const announce = async () => {
    connection._proto.socket = { send: (text: string) => stream.send(text), close() {} };
    Object.assign(connection, { connected: true, features: stream.socket.features });
    await core.api.trigger("beforeResourceBinding", { synchronous: true });
    Object.assign(connection, { jid: stream.jid, authenticated: true, do_bind: true });
    core.session.set("roster_cached", false);
    connection._changeConnectStatus(Strophe.Status.CONNECTED);
    connected();
  };
  connection._proto._connect = () => void announce();
}

function attach(core: Core, stream: Stream, refused: () => void): void {
  const { api } = core;
  const banner = document.body.appendChild(Object.assign(document.createElement("p"), { id: "reconnecting", role: "status" }));
  const replay = presence.keepAcrossReload(stream);
  const stanza = (text: string) => {
    const wrapper = parseXml(`<wrapper>${text}</wrapper>`);
    if (presence.observe(wrapper.firstElementChild!)) api.connection.get()._dataRecv(wrapper);
  };
  const missing = new Set(["chatBoxesFetched", "rosterContactsFetched"]);
  const arrived = (event: string) => {
    if (!missing.delete(event) || missing.size > 0) return;
    replay.splice(0).forEach(stanza);
    stream.release();
    void presence.updateSubscriptions(core);
  };
  for (const event of missing) api.listen.on(event, () => arrived(event));
  let isRunning = false;
  api.listen.on("connectionInitialized", () => replaceTransport(core, stream, () => {
    if (isRunning) return;
    isRunning = true;
    void stream.run({
      stanza,
      refused,
      connected(isConnected) {
        banner.textContent = isConnected ? "" : t("Reconnecting…");
        if (!isConnected) return;
        void api.trigger("nodeChanged");
        // Converse gives up on the roster during a long outage. Messages must not wait for it.
        if (stream.isResumed && missing.size > 0) setTimeout(() => arrived("rosterContactsFetched"), ROSTER_MS);
      },
      replaced() {
        missing.add("rosterContactsFetched");
        presence.forget();
        api.connection.get()._doDisconnect(); // Converse reconnects, and joins its rooms again
      },
    });
  }));
}

export function initialize(core: Core, stream: Stream): void {
  const { api } = core;
  let notice = "";
  let passwordChange = Promise.resolve();
  let isLeaving = false;
  const leave = (text: string) => {
    if (isLeaving) return;
    isLeaving = true;
    notice = text;
    void api.user.logout();
  };
  attach(core, stream, () => void passwordChange.then(() => leave(t("Your session has ended. Sign in again."))));
  definePasswordForm(core, stream.account, (change) => {
    passwordChange = change.then(() => leave(t("Your password was changed. Sign in again.")), () => {});
  });
  presence.definePresenceLine(core);
  defineSearch(core);
  offerHistorySearch(core);
  useConnectedNodeForFiles(core, stream);
  adjust(core);
  extend(core, "converse-controlbox-buttons", (original) => html`${languageButton()}${original}`);
  api.listen.on("beforeLogout", () => Promise.race([
    Promise.allSettled([stream.end(), revoke(stream.account)]),
    new Promise((resolve) => setTimeout(resolve, LOGOUT_MS)),
  ]));
  api.listen.on("logout", () => {
    if (!notice) localStorage.removeItem("address"); // the computer may be shared
    returnToLogin(notice);
  });
}
