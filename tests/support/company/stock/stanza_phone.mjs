// SPDX-License-Identifier: Apache-2.0
// StanzaJS as a video phone in a browser page. The library does all of Jingle, and calls a device directly.
// It lacks XEP-0353, so this file answers a proposal.
import { createClient, JXT } from "stanza";

window.startPhone = async (jid, password) => {
  const client = createClient({
    jid, password, transports: { websocket: `wss://${location.host}/xmpp-websocket` },
    jingle: { iceServers: [], iceTransportPolicy: "relay" }, // the default is a public STUN server
  });
  const media = await navigator.mediaDevices.getUserMedia({ audio: true, video: true });
  const phone = (window.phone = { ends: [] });
  client.sasl.disable("OAUTHBEARER");
  for (const element of ["propose", "proceed"])
    client.stanzas.define({
      element, namespace: "urn:xmpp:jingle-message:0", path: `message.${element}`, fields: { id: JXT.attribute("id") },
    });
  client.on("message", ({ from, propose }) => propose && client.sendMessage({ to: from, type: "chat", proceed: propose }));
  client.on("jingle:incoming", async (session) => {
    phone.session = session;
    for (const track of media.getTracks()) await session.addTrack(track, media);
    await session.accept();
  });
  client.on("jingle:terminated", (_, reason) => phone.ends.push(reason?.condition));
  phone.call = (to, hasVideo) => {
    phone.session = client.jingle.createMediaSession(to, undefined, hasVideo ? media : new MediaStream(media.getAudioTracks()));
    return phone.session.start();
  };
  client.connect();
  await new Promise((resolve) => client.once("session:started", resolve));
  // discoverICEServers() would give a STUN URI a transport, which Chromium refuses.
  for (const service of (await client.getServices(client.config.server, "turn")).services) client.jingle.addICEServer(service);
  client.sendPresence();
};
