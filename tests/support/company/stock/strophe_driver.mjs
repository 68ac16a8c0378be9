// SPDX-License-Identifier: Apache-2.0
// Strophe.js, over WebSocket or BOSH. The library takes one URL and does not reconnect, so the
// application reads the domain's host-meta (XEP-0156) before each connection.
import { address, domain, library, password, publicHost, report, serve } from "./driver.mjs";

// What a browser has and Node.js lacks.
const { DOMParser } = library("@xmldom/xmldom");
globalThis.XMLHttpRequest = class extends library("xhr2") {
  get responseXML() {
    return this.responseText ? new DOMParser().parseFromString(this.responseText, "text/xml") : null;
  }
};
const stored = new Map();
globalThis.sessionStorage = {
  getItem: (key) => stored.get(key) ?? null,
  setItem: (key, value) => stored.set(key, value),
  removeItem: (key) => stored.delete(key),
};

const { Strophe, $iq, $msg, $pres } = library("strophe.js");
Strophe.setLogLevel(Strophe.LogLevel.WARN);
const relation = `urn:xmpp:alt-connections:${process.argv[3]}`;
let connection;
let retry;
let afterDisconnect = () => {
  clearTimeout(retry); // over BOSH, each open request can report the disconnection
  retry = setTimeout(connect, 1000);
};

function onStanza(stanza) {
  const [from, type] = ["from", "type"].map((name) => stanza.getAttribute(name));
  const text = (name) => Array.from(stanza.childNodes).find((child) => child.nodeName === name)?.textContent;
  if (stanza.nodeName === "presence") report("presence", from, type, text("show"), text("status"));
  else if (type === "error") report("returned", stanza.getAttribute("id"));
  else if (text("body")) report("message", from, type, text("body"));
  return true;
}

function onStatus(status) {
  if (status === Strophe.Status.DISCONNECTED) {
    report("offline");
    afterDisconnect();
  } else if (status === Strophe.Status.CONNECTED && connection.hasResumed()) {
    report("resumed");
  } else if (status === Strophe.Status.CONNECTED) {
    report("bound");
    connection.send($pres());
    connection.sendIQ($iq({ type: "get" }).c("query", { xmlns: Strophe.NS.ROSTER }), () => report("online", connection.jid));
  }
}

// The library has no event for them, so this watches its queue.
function reportAcks(sm) {
  const reconcile = sm._reconcile.bind(sm);
  sm._reconcile = (h) => {
    const before = sm.state.unacked;
    reconcile(h);
    for (const { stanza } of before.slice(0, before.length - sm.state.unacked.length)) report("acked", / id="(.*?)"/.exec(stanza)?.[1]);
  };
}

async function connect() {
  report("connecting");
  try {
    const { links } = await (await fetch(`https://${publicHost ?? domain}/.well-known/host-meta.json`)).json();
    connection = new Strophe.Connection(links.find(({ rel }) => rel === relation).href, { enableStreamManagement: true });
    for (const name of ["message", "presence"]) connection.addHandler(onStanza, null, name);
    if (connection.sm) reportAcks(connection.sm);
    connection.rawInput = (text) => console.log(new Date(), "received", text);
    connection.rawOutput = (text) => console.log(new Date(), "sent", text);
    // BOSH has no resumption here, so only the same resource replaces a lost session.
    const own = connection;
    connection.connect(process.argv[3] === "xbosh" ? `${address}/bosh` : address, password,
      (status) => own === connection && onStatus(status));
  } catch (error) {
    console.error(error);
    afterDisconnect();
  }
}

// A command can cross the "offline" event, and the library throws if it writes without a socket.
// The stanza then stays unacknowledged.
const send = (stanza) => connection.authenticated && connection.send(stanza);

await connect();
await serve({
  message: (to, type, body) => send($msg({ to, type, id: body }).c("body", {}, body)),
  presence: (to, type, show) => send(show ? $pres({ to, type }).c("show", {}, show) : $pres({ to, type })),
  join: (room, nickname) => send(
    $pres({ to: `${room}/${nickname}` }).c("x", { xmlns: Strophe.NS.MUC }).c("history", { maxstanzas: "0" })),
  stop: () => new Promise((resolve) => {
    afterDisconnect = resolve;
    connection.disconnect();
  }),
});
