// SPDX-License-Identifier: Apache-2.0
// The web client's call history, SDP mapping and links. tests/scenario/web/web_model.py runs it.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fromCandidate, narrow, toCandidate, toContents, toSdp } from "../../../../../node/xmpp/web/chat/call/mapping";
import { tag, toXml } from "../../../../../node/xmpp/web/chat/call/tag";
import { duration } from "../../../../../node/xmpp/web/chat/model/call";
import { fold } from "../../../../../node/xmpp/web/chat/model/fold";
import { ME } from "../../../../../node/xmpp/web/chat/model/item";
import { readLink, writeLink } from "../../../../../node/xmpp/web/chat/model/link";

const VIDEO = `m=video 9 UDP/TLS/RTP/SAVPF 96 97
a=mid:1
a=sendonly
a=ice-ufrag:user
a=ice-pwd:password
a=fingerprint:sha-256 AB:CD
a=setup:actpass
a=extmap:3 urn:3gpp:video-orientation
a=rtpmap:96 VP8/90000
a=rtcp-fb:96 nack pli
a=rtpmap:97 rtx/90000
a=fmtp:97 apt=96
a=ssrc-group:FID 1 2
a=ssrc:1 cname:c
a=ssrc:2 cname:c`.split("\n");

test("a call's signals give one line", () => {
  // A signal is ">" if it is the user's own, then its action and reason. One second passes between two.
  for (const [signals, expected] of [
    ["<propose >ringing", "in"],
    ["<propose <retract", "in missed"],
    ["<propose >reject:busy <retract", "in declined"],
    ["<propose >proceed", "in answered"],
    [">propose <proceed <reject >finish <finish", "out answered 2000"],
    [">propose <proceed <finish:failed-transport", "out failed"],
    [">propose >propose >retract", "out missed"],
    ["<propose <proceed <finish", "in"],
    [">propose <reject:tie-break", ""],
    [">proceed >finish", "in answered 1000"],
    [">reject:timeout", "in missed"],
    ["<proceed <finish", ""],
  ]) {
    const items = signals.split(" ").map((signal, n) => {
      const [action, reason] = signal.slice(1).split(":");
      const kind = action === "propose" ? "call" : "callEvent";
      return { kind, id: `${n}`, time: n * 1000, author: signal[0] === ">" ? ME : "ben", call: { id: "c", action, reason } };
    });
    const lines = fold(items, false, true).map(({ callRecord: r }) => [r.isOutgoing ? "out" : "in", r.outcome, r.durationMs]);
    assert.equal(lines.flat().join(" ").trim(), expected, signals);
  }
  assert.deepEqual([7000, 750_000, 3_723_000].map(duration), ["0:07", "12:30", "1:02:03"]);
});

test("SDP keeps its lines through Jingle", () => {
  const [content] = toContents(["v=0", ...VIDEO].join("\r\n"), "responder");
  const sdp = (children) => toSdp([{ ...content, children }], { author: "responder", version: 1 });
  assert.equal(content.attributes.senders, "responder");
  assert.deepEqual(VIDEO.filter((line) => !sdp(content.children).includes(`${line}\r\n`)), []);
  assert.match(sdp([content.children[0]]), /m=video 0 /);
  assert.throws(() => sdp([content.children[0], tag("transport")]), /DTLS/);
  const candidate = "candidate:7 1 udp 100 192.0.2.1 5000 typ relay raddr 0.0.0.0 rport 0";
  assert.equal(fromCandidate(toCandidate(candidate, "a")), candidate);
  assert.equal(toXml(tag("a", { b: '"<&', c: undefined })), '<a b="&#34;&#60;&#38;"></a>');
});

test("a parameter without a name is accepted, but not sent", () => {
  const audio = ["m=audio 9 UDP/TLS/RTP/SAVPF 101", ...VIDEO.slice(1, 7), "a=rtpmap:101 telephone-event/8000", "a=fmtp:101 0-15"];
  const [content] = toContents(["v=0", ...audio].join("\r\n"), "initiator");
  const [payload] = content.children[0].children;
  assert.equal(toXml(payload), '<payload-type id="101" name="telephone-event" clockrate="8000"></payload-type>');
  payload.children.push(tag("parameter", { name: "", value: "0-15" }));
  assert.match(toSdp([content], { author: "initiator", version: 1 }), /a=fmtp:101 0-15\r\n/);
});

test("a content is narrowed to what both parties have", () => {
  const contentOf = (lines) => toContents(["v=0", ...lines].join("\r\n"), "initiator")[0];
  const sdpOf = (content) => toSdp([content], { author: "initiator", version: 1 });
  const more = ["a=extmap:4 urn:ietf:params:rtp-hdrext:sdes:mid", "a=rtpmap:98 VP9/90000"];
  const offer = contentOf([`${VIDEO[0]} 98`, ...VIDEO.slice(1), ...more]);
  const before = structuredClone(offer);
  const narrowed = (from = "", to = "") => sdpOf(narrow(offer, contentOf(VIDEO.map((line) => line.replaceAll(from, to)))));

  assert.equal(narrowed(), sdpOf(contentOf(VIDEO)));
  assert.equal(narrowed("VP8", "vp8"), narrowed());
  assert.equal(sdpOf(narrow(offer, offer)), sdpOf(offer));
  // An extension must have the same ID and the same URI.
  assert.doesNotMatch(narrowed("extmap:3", "extmap:4"), /extmap/);
  // If the answer has renumbered every codec, all stay.
  assert.match(narrowed(/\b9([67])\b/g, "11$1"), /SAVPF 96 97 98\r\n/);
  assert.match(sdpOf(narrow(offer, undefined)), /m=video 0 /);
  assert.deepEqual(offer, before);
});

test("links", () => {
  const link = { jid: "영업#1@conference.a.test", isRoom: true, id: "7", body: "a;b=c 100%" };
  for (const text of [writeLink(link), encodeURIComponent(writeLink(link))]) assert.deepEqual(readLink(text), link);
  for (const text of ["XMPP:Ben@a.test/phone?roster", "xmpp://me@a.test/ben@a.test"])
    assert.deepEqual(readLink(text), { jid: "ben@a.test", isRoom: false });
  for (const text of ["", "xmpp:", "xmpp:%@a.test", "mailto:a@a.test", "xmpp:a@a.test?message;from=<"])
    assert.equal(readLink(text), undefined, text);
});
