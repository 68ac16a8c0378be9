// SPDX-License-Identifier: Apache-2.0
// xmpp.js. It resolves the domain, reconnects and resumes by itself.
import { pathToFileURL } from "node:url";
import { domain, library, password, report, serve, username } from "./driver.mjs";

const { client, xml } = await import(pathToFileURL(library.resolve("@xmpp/client")));
// The default timeout of 2 s is too short for a busy machine.
const xmpp = client({ service: domain, domain, username, password, timeout: 30_000 });
const send = (...parts) => xmpp.send(xml(...parts)).catch(console.error);

xmpp.on("error", console.error);
for (const event of ["status", "send", "element"]) xmpp.on(event, (what) => console.log(new Date(), event, String(what)));
xmpp.on("disconnect", () => report("offline"));
xmpp.streamManagement.on("resumed", () => report("resumed"));
xmpp.streamManagement.on("ack", (stanza) => report("acked", stanza.attrs.id));
xmpp.reconnect.on("reconnecting", () => report("connecting"));
xmpp.on("online", (jid) => {
  report("bound");
  send("presence");
  xmpp.iqCaller.get(xml("query", "jabber:iq:roster")).then(() => report("online", jid), console.error);
});
xmpp.on("stanza", (stanza) => {
  const { from, type } = stanza.attrs;
  const text = (name) => stanza.getChildText(name);
  if (stanza.is("presence")) report("presence", from, type, text("show"), text("status"));
  else if (stanza.is("message") && type === "error") report("returned", stanza.attrs.id);
  else if (stanza.is("message") && text("body")) report("message", from, type, text("body"));
});
// The library leaves the answers to its own requests out of its count (tested-clients.md).
if (!process.env.WITHOUT_WORKAROUNDS) {
  xmpp.prependListener("element", ({ name, attrs }) => {
    if (name === "iq" && xmpp.iqCaller.handlers.has(attrs.id)) xmpp.streamManagement.inbound += 1;
  });
}
xmpp.iqCallee.set("jabber:iq:roster", "query", () => true);
xmpp.start().catch(console.error);

await serve({
  message: (to, type, body) => send("message", { to, type, id: body }, xml("body", {}, body)),
  presence: (to, type, show) => send("presence", { to, type }, show && xml("show", {}, show)),
  join: (room, nickname) => send("presence", { to: `${room}/${nickname}` },
    xml("x", "http://jabber.org/protocol/muc", xml("history", { maxstanzas: "0" }))),
  ping: () => xmpp.iqCaller.get(xml("ping", "urn:xmpp:ping"), domain).then(() => report("pong")),
  stop: () => xmpp.stop(),
});
