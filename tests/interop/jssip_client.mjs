// SPDX-License-Identifier: Apache-2.0
// JsSIP, as jssip_client.py wants it.
import { domain, library, obey, service, tell, username } from "../support/program.mjs";

const JsSIP = library("jssip");
const ua = new JsSIP.UA({
  sockets: [new JsSIP.WebSocketInterface(service)],
  uri: `sip:${username}@${domain}`,
  password: `sip-${username}`,
});
ua.on("registered", ({ response }) => tell("registered", response.getHeader("Require")));
ua.on("registrationFailed", ({ cause }) => tell("failed", cause));
ua.on("newMessage", ({ originator, request }) => {
  if (originator === "remote") tell("message", request.body);
});
ua.start();

obey({
  say: (to, text) => ua.sendMessage(to, text),
  watch: (user) => {
    const subscriber = ua.subscribe(user, "presence", "application/pidf+xml", { expires: 600 });
    subscriber.on("notify", (isFinal, notify, body) => tell("notify", body));
    subscriber.subscribe();
  },
  stop: () => {
    ua.on("disconnected", () => process.exit(0));
    ua.stop();
  },
});
