// SPDX-License-Identifier: Apache-2.0
// The passwords that the user makes for single devices. The page keeps none of them.
import { attribute, child, children, isTrue, NS, stx } from "../connection/xml";
import { iq, me } from "./client";

export interface DevicePassword {
  id: string;
  label: string;
  isSip: boolean;
  /** "active", "expired" or "renamed" */
  state: string;
  /** Times are in milliseconds; NaN: none. */
  used: number;
  expires: number;
}

export interface DevicePasswords {
  items: DevicePassword[];
  /** 0: they are turned off. */
  max: number;
  /** The longest lifetime; 0: any. */
  days: number;
  /** Whether the login is recent enough to make one. */
  isFresh: boolean;
}

export async function listDevicePasswords(): Promise<DevicePasswords> {
  const list = child(await iq("get", me, stx`<list xmlns="${NS.devicePasswords}"/>`), "list");
  return {
    items: children(list, "device").map((one) => ({
      id: attribute(one, "id"),
      label: attribute(one, "label"),
      isSip: attribute(one, "protocol") === "sip",
      state: attribute(one, "state"),
      used: Date.parse(attribute(one, "used")),
      expires: Date.parse(attribute(one, "expires")),
    })),
    max: Number(attribute(list, "max")),
    days: Number(attribute(list, "days")),
    isFresh: isTrue(attribute(list, "fresh")),
  };
}

/** Returns the password. days: "" for the longest lifetime. */
export async function createDevicePassword(
  label: string,
  protocol: string,
  days: string,
): Promise<string> {
  const request = stx`<create xmlns="${NS.devicePasswords}" label="${label}" protocol="${protocol}" days="${days}"/>`;
  return attribute(child(await iq("set", me, request), "device"), "password");
}

export function revokeDevicePassword(id: string): Promise<Element> {
  return iq("set", me, stx`<revoke xmlns="${NS.devicePasswords}" id="${id}"/>`);
}
