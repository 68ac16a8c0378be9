// SPDX-License-Identifier: Apache-2.0
// Strophe.js, over WebSocket or BOSH. The library takes one URL and does not reconnect, so the
// application reads the domain's host-meta (XEP-0156) before each connection.
import { address, domain, library, password, report, serve } from "./driver.mjs";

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
const relation = `urn:xmpp:alt-connections:${process.argv[3]}`;
let connection;
let afterDisconnect = () => setTimeout(connect, 1000);

function onStanza(stanza) {
  const [from, type] = ["from", "type"].map((name) => stanza.getAttribute(name));
  const text = (name) => Array.from(stanza.childNodes).find((child) => child.nodeName === name)?.textContent;
  if (stanza.nodeName === "presence") report("presence", from, type, text("show"), text("status"));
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
    connection.send($pres());
    connection.sendIQ($iq({ type: "get" }).c("query", { xmlns: Strophe.NS.ROSTER }), () => report("online", connection.jid));
  }
}

async function connect() {
  try {
    const { links } = await (await fetch(`https://${domain}/.well-known/host-meta.json`)).json();
    connection = new Strophe.Connection(links.find(({ rel }) => rel === relation).href, { enableStreamManagement: true });
    for (const name of ["message", "presence"]) connection.addHandler(onStanza, null, name);
    connection.connect(address, password, onStatus);
  } catch (error) {
    console.error(error);
    afterDisconnect();
  }
}

await connect();
await serve({
  message: (to, type, body) => connection.send($msg({ to, type }).c("body", {}, body)),
  presence: (to, type, show) => connection.send(show ? $pres({ to, type }).c("show", {}, show) : $pres({ to, type })),
  join: (room, nickname) => connection.send(
    $pres({ to: `${room}/${nickname}` }).c("x", { xmlns: Strophe.NS.MUC }).c("history", { maxstanzas: "0" })),
  stop: () => new Promise((resolve) => {
    afterDisconnect = resolve;
    connection.disconnect();
  }),
});
