// SPDX-License-Identifier: Apache-2.0
// Maps SDP to Jingle contents and back (XEP-0167, 0176, 0293, 0294, 0320, 0338 and 0339). Pure.
import * as SDP from "sdp";
import { all, first, type Tag, tag } from "./tag";

const APPS = "urn:xmpp:jingle:apps";
const ICE_UDP = "urn:xmpp:jingle:transports:ice-udp:1";
const SOURCES = `${APPS}:rtp:ssma:0`;

export type Role = "initiator" | "responder";

export function otherRole(role: Role): Role {
  return role === "initiator" ? "responder" : "initiator";
}

/** The value of `senders` for each direction in that party's SDP. */
function sendersByDirection(author: Role): Record<string, string> {
  return { sendrecv: "both", inactive: "none", sendonly: author, recvonly: otherRole(author) };
}

// ---- To Jingle

function payloadType({
  payloadType: id,
  name,
  clockRate,
  channels,
  parameters,
  rtcpFeedback,
}: SDP.SDPCodec): Tag {
  return tag(
    "payload-type",
    { id, name, clockrate: clockRate, channels: channels > 1 ? channels : undefined },
    [
      // Jingle has no agreed form for a parameter without a name, such as DTMF's "0-15".
      ...Object.entries(parameters ?? {})
        .filter(([key]) => key !== "")
        .map(([key, value]) => tag("parameter", { name: key, value })),
      ...(rtcpFeedback ?? []).map(({ type, parameter }) =>
        tag("rtcp-fb", {
          xmlns: `${APPS}:rtp:rtcp-fb:0`,
          type,
          subtype: parameter || undefined,
        }),
      ),
    ],
  );
}

function description(section: string): Tag {
  const media = SDP.getKind(section);
  const { codecs, headerExtensions = [] } = SDP.parseRtpParameters(section);
  const lines = SDP.matchPrefix(section, "a=ssrc:").map(SDP.parseSsrcMedia);
  const sources = [...new Set(lines.map(({ ssrc }) => ssrc))];
  return tag("description", { xmlns: `${APPS}:rtp:1`, media, ssrc: sources[0] }, [
    // Redundant audio has a parameter without a name, for which Jingle has no agreed form.
    ...codecs.filter(({ name }) => media !== "audio" || name !== "red").map(payloadType),
    ...headerExtensions.map(({ id, uri }) =>
      tag("rtp-hdrext", { xmlns: `${APPS}:rtp:rtp-hdrext:0`, id, uri }),
    ),
    ...SDP.matchPrefix(section, "a=ssrc-group:")
      .map(SDP.parseSsrcGroup)
      .map(({ semantics, ssrcs }) =>
        tag(
          "ssrc-group",
          { xmlns: SOURCES, semantics },
          ssrcs.map((ssrc) => tag("source", { ssrc })),
        ),
      ),
    ...sources.map((ssrc) =>
      tag(
        "source",
        { xmlns: SOURCES, ssrc },
        lines
          .filter((line) => line.ssrc === ssrc)
          .map(({ attribute, value }) => tag("parameter", { name: attribute, value })),
      ),
    ),
    tag("rtcp-mux"),
  ]);
}

function transport(section: string, session: string): Tag {
  const { usernameFragment: ufrag, password: pwd } = SDP.getIceParameters(section, session)!;
  const setup = /^a=setup:(\w+)/m.exec(section + session)?.[1];
  return tag(
    "transport",
    { xmlns: ICE_UDP, ufrag, pwd },
    SDP.getDtlsParameters(section, session).fingerprints.map(({ algorithm, value }) => ({
      ...tag("fingerprint", { xmlns: `${APPS}:dtls:0`, hash: algorithm, setup }),
      text: value,
    })),
  );
}

/** Without candidates and creators. Rejected media sections are left out. */
export function toContents(sdp: string, author: Role): Tag[] {
  const session = SDP.getDescription(sdp);
  return SDP.getMediaSections(sdp)
    .filter((section) => !SDP.isRejected(section) || section.includes("a=bundle-only"))
    .map((section) =>
      tag(
        "content",
        {
          name: SDP.getMid(section),
          senders: sendersByDirection(author)[SDP.getDirection(section, session)],
        },
        [description(section), transport(section, session)],
      ),
    );
}

/** Of all media sections, in their order. */
export function toNames(sdp: string): string[] {
  return SDP.getMediaSections(sdp).map((section) => SDP.getMid(section)!);
}

export function toGroups(sdp: string): Tag[] {
  return SDP.matchPrefix(sdp, "a=group:BUNDLE ").map((line) =>
    tag(
      "group",
      { xmlns: `${APPS}:grouping:0`, semantics: "BUNDLE" },
      line
        .split(" ")
        .slice(1)
        .map((name) => tag("content", { name })),
    ),
  );
}

export function toCandidate(line: string, id: string): Tag {
  const {
    component,
    foundation,
    ip,
    port,
    priority,
    protocol,
    type,
    relatedAddress,
    relatedPort,
  } = SDP.parseCandidate(line);
  return tag("candidate", {
    component: component === "rtcp" ? 2 : 1,
    foundation,
    generation: 0,
    id,
    ip,
    network: 0,
    port,
    priority,
    protocol,
    type,
    "rel-addr": relatedAddress,
    "rel-port": relatedPort,
  });
}

/**
 * The other party's content, without the codecs and header extensions that the own one lacks. Jingle never
 * repeats a content, so this one stands for it in each later offer and answer, and an answer may have only
 * what was offered (RFC 3264, RFC 8285). Without an own content, it becomes a rejected one.
 */
export function narrow(content: Tag, own: Tag | undefined): Tag {
  const rtp = first(content, "description");
  if (!rtp || !own) return { ...content, children: all(content, "description") };
  const keyOf = ({ name, attributes: a }: Tag) =>
    `${name} ${a.id} ${a.uri} ${a.name?.toLowerCase()}`;
  const offered = new Set(first(own, "description")?.children.map(keyOf));
  // An answer may give a codec another number.
  const hasCommon = all(rtp, "payload-type").some((one) => offered.has(keyOf(one)));
  const children = rtp.children.filter(
    (one) =>
      offered.has(keyOf(one)) ||
      !(one.name === "rtp-hdrext" || (one.name === "payload-type" && hasCommon)),
  );
  return {
    ...content,
    children: content.children.map((one) => (one === rtp ? { ...rtp, children } : one)),
  };
}

// ---- To SDP

export function fromCandidate({ attributes: a }: Tag): string {
  const related = a["rel-addr"] ? ` raddr ${a["rel-addr"]} rport ${a["rel-port"] ?? 0}` : "";
  return `candidate:${a.foundation} ${a.component} ${a.protocol} ${a.priority} ${a.ip} ${a.port} typ ${a.type}${related}`;
}

function codec(payload: Tag, parent: Tag | undefined): SDP.SDPCodec {
  const { id, name = "", clockrate = 8000, channels = 1 } = payload.attributes;
  const parameters = all(payload, "parameter").map(({ attributes: a }) =>
    a.name ? [a.name, a.value || undefined] : [a.value],
  );
  return {
    payloadType: Number(id),
    name,
    clockRate: Number(clockrate),
    channels: Number(channels),
    parameters: Object.fromEntries(parameters) as Record<string, string>,
    rtcpFeedback: [...all(payload, "rtcp-fb"), ...all(parent, "rtcp-fb")].map(
      ({ attributes: { type = "", subtype = "" } }) => ({ type, parameter: subtype }),
    ),
  };
}

function mediaSection(content: Tag, author: Role, setup: string | undefined): string {
  const { name, senders = "both" } = content.attributes;
  const [rtp, ice] = [first(content, "description"), first(content, "transport")];
  const fingerprint = first(ice, "fingerprint");
  const head = SDP.writeRtpDescription(rtp?.attributes.media ?? "", {
    codecs: all(rtp, "payload-type")
      .filter(({ attributes }) => attributes.name)
      .map((payload) => codec(payload, rtp)),
    headerExtensions: all(rtp, "rtp-hdrext").map(({ attributes: { id, uri = "" } }) => ({
      id: Number(id),
      uri,
    })),
  });
  if (!ice) return `${head.replace(" 9 ", " 0 ")}a=mid:${name}\r\na=inactive\r\n`;
  if (!fingerprint) throw new Error("the other client does not offer DTLS-SRTP");
  const sources = all(rtp, "source");
  const cname = sources
    .flatMap((source) => source.children)
    .find(({ attributes }) => attributes.name === "cname")?.attributes.value;
  const numbers = (tags: Tag[]) => tags.map(({ attributes }) => attributes.ssrc);
  const groups = all(rtp, "ssrc-group");
  const lines = [
    `mid:${name}`,
    Object.entries(sendersByDirection(author)).find(([, value]) => value === senders)?.[0] ??
      "sendrecv",
    `ice-ufrag:${ice.attributes.ufrag}`,
    `ice-pwd:${ice.attributes.pwd}`,
    "ice-options:trickle",
    `fingerprint:${fingerprint.attributes.hash} ${fingerprint.text}`,
    `setup:${setup ?? fingerprint.attributes.setup}`,
    "rtcp-mux", // browsers require it
    `msid:call ${rtp?.attributes.media}`, // one stream, so that lips and voice are synchronized
    ...groups.map(
      (group) =>
        `ssrc-group:${group.attributes.semantics} ${numbers(group.children).join(" ")}`,
    ),
    ...[...new Set(numbers([...sources, ...groups.flatMap((group) => group.children)]))].map(
      (ssrc) => `ssrc:${ssrc} cname:${cname ?? "call"}`,
    ),
  ];
  return head + lines.map((line) => `a=${line}\r\n`).join("");
}

export interface Options {
  author: Role;
  isBundled: boolean;
  version: number;
  /** Replaces a content's DTLS role. */
  setupOf?: (content: Tag) => string | undefined;
}

/** Without candidates. A content without a transport becomes a rejected media section. */
export function toSdp(
  contents: Tag[],
  { author, isBundled, version, setupOf }: Options,
): string {
  const names = contents
    .filter((one) => first(one, "transport"))
    .map(({ attributes }) => attributes.name);
  return [
    SDP.writeSessionBoilerplate("1", version, "-"),
    isBundled ? `a=group:BUNDLE ${names.join(" ")}\r\n` : "",
    ...contents.map((content) => mediaSection(content, author, setupOf?.(content))),
  ].join("");
}
