// SPDX-License-Identifier: Apache-2.0
// Reads a call's signalling message, and describes a call in the history.
import { site } from "../connection/site";
import { attribute, child, children, NS } from "../connection/xml";
import { t } from "../i18n";
import { CALL_ACTIONS, type CallSignal, duration } from "../model/call";
import type { Message } from "../model/fold";
import { type Item, ME } from "../model/item";

const APPS = ["dtls:0", "rtp:1", "rtp:audio", "rtp:video", "rtp:rtcp-fb:0", "rtp:rtp-hdrext:0"];

export const CALL_FEATURES = site.hasCalls
  ? [
      NS.call,
      NS.jingle,
      "urn:xmpp:jingle:transports:ice-udp:1",
      ...APPS.map((name) => `urn:xmpp:jingle:apps:${name}`),
    ]
  : [];

export function readReason(parent: Element | undefined): string | undefined {
  return children(child(parent, "reason")).find(({ localName }) => localName !== "text")
    ?.localName;
}

/** Undefined also for a proposal without audio or video, such as that of a file. */
export function readCallSignal(message: Element): CallSignal | undefined {
  const element = child(message, undefined, NS.call);
  const action = CALL_ACTIONS.find((name) => name === element?.localName);
  const media = children(element, "description", NS.rtp).map((one) => attribute(one, "media"));
  if (!action || (action === "propose" && media.length === 0)) return undefined;
  return {
    id: attribute(element, "id"),
    action,
    hasVideo: media.includes("video"),
    reason: child(element, "tie-break") ? "tie-break" : readReason(element),
  };
}

/** An entry of the conversation list has only the proposal, and so no outcome. */
export function describeCall({
  author,
  callRecord,
}: Item & Pick<Message, "callRecord">): string {
  const { isOutgoing = author === ME, outcome, durationMs } = callRecord ?? {};
  if (outcome === "missed" && !isOutgoing) return t("Missed call");
  const details = {
    answered: durationMs === undefined ? t("answered") : duration(durationMs),
    declined: t("declined"),
    missed: t("no answer"),
    failed: t("failed"),
    crossed: "",
  };
  return [isOutgoing ? t("Outgoing call") : t("Incoming call"), outcome && details[outcome]]
    .filter(Boolean)
    .join(" · ");
}
