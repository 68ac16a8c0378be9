// SPDX-License-Identifier: Apache-2.0
// Stanza, over a WebSocket at the public URL. It reconnects and resumes by itself.
import { address, library, password, publicHost, report, serve } from "./driver.mjs";

const client = library("stanza").createClient({
  jid: address, password, autoReconnect: true, transports: { websocket: `wss://${publicHost}/xmpp-websocket` },
  // A resumption does not reset the delay (tested-clients.md).
  maxReconnectBackoff: process.env.WITHOUT_WORKAROUNDS ? undefined : 4,
});
client.sasl.disable("OAUTHBEARER"); // which it would choose even without a token
const connect = client.connect.bind(client);
client.connect = () => {
  report("connecting");
  return connect();
};

// After a write to a closing socket, the library would never reconnect (tested-clients.md).
client.on("connected", () => {
  const { transport } = client;
  if (!process.env.WITHOUT_WORKAROUNDS) transport.once("error", () => transport.disconnect(false));
});
client.on("raw:*", (direction, text) => console.log(new Date(), direction, text));
client.on("disconnected", () => report("offline"));
client.on("stream:management:resumed", () => report("resumed"));
// In a new session, the library joins its rooms again and gets their history. The subject ends that.
let isJoining = false;
client.on("muc:topic", () => (isJoining = false));
client.on("session:started", () => {
  isJoining = true;
  report("bound");
  client.sendPresence();
  client.getRoster().then(() => report("online", client.jid), console.error);
});
client.on("message:acked", ({ id }) => report("acked", id));
client.on("message:error", ({ id }) => report("returned", id));
client.on("message", ({ from, type, body, delay }) => {
  const isHistory = isJoining && type === "groupchat" && delay;
  if (body && type !== "error" && !isHistory) report("message", from, type, body);
});
client.on("presence", ({ from, type, show, status }) => report("presence", from, type, show, status));
client.connect();

await serve({
  message: (to, type, body) => client.sendMessage({ to, type, body, id: body }),
  presence: (to, type, show) => client.sendPresence({ to, type, show }),
  join: (room, nickname) => client.sendPresence({ to: `${room}/${nickname}`, muc: { type: "join", history: { maxStanzas: 0 } } }),
  stop: () => client.disconnect(),
});
