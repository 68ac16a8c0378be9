// SPDX-License-Identifier: Apache-2.0
// What a call needs besides its signalling: devices, the ring tone, and STUN and TURN servers.
import type * as Script from "../call/session";
import { Refused } from "../connection/account";
import { attribute, child, children, stx } from "../connection/xml";
import { t } from "../i18n";
import { domain, iq } from "./client";
import { mayPlay } from "./worker";

const RING_PERIOD_MS = 3000;

/** XEP-0215 */
export async function readIceServers(): Promise<(RTCIceServer & { urls: string })[]> {
  const answer = await iq("get", domain, stx`<services xmlns="urn:xmpp:extdisco:2"/>`);
  return children(child(answer, "services"), "service").flatMap((service) => {
    const value = (name: string) => attribute(service, name);
    const host = value("host").includes(":") ? `[${value("host")}]` : value("host");
    const urls = `${value("type")}:${host}${value("port") && `:${value("port")}`}`;
    if (value("type") === "stun") return [{ urls }];
    if (!value("password")) return [];
    const query = value("transport") && `?transport=${value("transport")}`;
    return [{ urls: urls + query, username: value("username"), credential: value("password") }];
  });
}

/** The ID of the device that the user has chosen in this browser; empty for the default. */
export function chosenDevice(kind: MediaDeviceKind): string {
  return localStorage.getItem(kind) ?? "";
}

function deviceProblem(isAudio: boolean, { name }: Error): string {
  if (name === "NotAllowedError")
    return isAudio
      ? t("The microphone is blocked. Allow it in the browser's settings for this site.")
      : t("The camera is blocked. Allow it in the browser's settings for this site.");
  return isAudio
    ? t("No microphone was found, or another program uses it.")
    : t("No camera was found, or another program uses it.");
}

export async function openDevice(media: Script.Media): Promise<MediaStreamTrack> {
  const open = (constraints: MediaTrackConstraints | true) =>
    navigator.mediaDevices.getUserMedia({ [media]: constraints });
  const exact = chosenDevice(`${media}input`);
  try {
    // The chosen device may be unplugged.
    const stream = await (exact
      ? open({ deviceId: { exact } }).catch(() => open(true))
      : open(true));
    return stream.getTracks()[0]!;
  } catch (error) {
    throw new Refused(deviceProblem(media === "audio", error as Error));
  }
}

export async function openScreen(): Promise<MediaStreamTrack> {
  try {
    const stream = await navigator.mediaDevices.getDisplayMedia({ video: { frameRate: 15 } });
    return Object.assign(stream.getVideoTracks()[0]!, { contentHint: "detail" });
  } catch {
    throw new Refused(t("Screen sharing was cancelled, or the system does not allow it."));
  }
}

/** Plays the ring or ringback tone in one of the user's tabs. Returns the function that stops it. */
export function ring(isIncoming: boolean): () => void {
  const stop = new AbortController();
  const play = async () => {
    const context = new AudioContext();
    while (!stop.signal.aborted) {
      for (const [index, frequency] of (isIncoming ? [659, 880, 659, 880] : [425]).entries()) {
        const start = context.currentTime + index * 0.22;
        const tone = new OscillatorNode(context, { frequency });
        const gain = new GainNode(context, { gain: 0 });
        gain.gain
          .setTargetAtTime(0.12, start, 0.01)
          .setTargetAtTime(0, start + (isIncoming ? 0.15 : 0.9), 0.05);
        tone.connect(gain).connect(context.destination);
        tone.start(start);
        tone.stop(start + 1.3);
      }
      await new Promise((resolve) =>
        setTimeout((stop.signal.onabort = resolve), RING_PERIOD_MS),
      );
    }
    await context.close();
  };
  if (mayPlay()) navigator.locks.request("ring", { signal: stop.signal }, play).catch(() => {});
  return () => stop.abort();
}
