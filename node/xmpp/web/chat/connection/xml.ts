// SPDX-License-Identifier: Apache-2.0
// Reading and writing stanzas. Strophe's stx template escapes every value that is not itself a template.
import { type Stanza, Strophe, stx } from "strophe.js";

export { type Stanza, Strophe, stx };

export const NS = {
  avatar: "urn:xmpp:avatar:metadata",
  blocking: "urn:xmpp:blocking",
  bookmarks: "urn:xmpp:bookmarks:1",
  call: "urn:xmpp:jingle-message:0",
  caps: "http://jabber.org/protocol/caps",
  carbons: "urn:xmpp:carbons:2",
  chatStates: "http://jabber.org/protocol/chatstates",
  conference: "jabber:x:conference",
  correct: "urn:xmpp:message-correct:0",
  data: "jabber:x:data",
  devicePasswords: "urn:presenced:device-passwords:0",
  discoInfo: "http://jabber.org/protocol/disco#info",
  displayed: "urn:xmpp:mds:displayed:0",
  fallback: "urn:xmpp:fallback:0",
  guest: "urn:presenced:guest:0",
  hints: "urn:xmpp:hints",
  idle: "urn:xmpp:idle:1",
  jingle: "urn:xmpp:jingle:1",
  mam: "urn:xmpp:mam:2",
  mamExtension: "urn:presenced:mam:0",
  post: "urn:presenced:post:0",
  markers: "urn:xmpp:chat-markers:0",
  moderate: "urn:xmpp:message-moderate:1",
  muc: "http://jabber.org/protocol/muc",
  mucAdmin: "http://jabber.org/protocol/muc#admin",
  mucOwner: "http://jabber.org/protocol/muc#owner",
  mucExtension: "urn:presenced:muc:0",
  mucUser: "http://jabber.org/protocol/muc#user",
  occupantId: "urn:xmpp:occupant-id:0",
  oob: "jabber:x:oob",
  preferences: "urn:presenced:web-chat:0",
  pubsub: "http://jabber.org/protocol/pubsub",
  reactions: "urn:xmpp:reactions:0",
  receipts: "urn:xmpp:receipts",
  reference: "urn:xmpp:reference:0",
  reply: "urn:xmpp:reply:0",
  styling: "urn:xmpp:styling:0",
  time: "urn:xmpp:time",
  reporting: "urn:xmpp:reporting:1",
  retract: "urn:xmpp:message-retract:1",
  roster: "jabber:iq:roster",
  rsm: "http://jabber.org/protocol/rsm",
  rtp: "urn:xmpp:jingle:apps:rtp:1",
  session: "urn:presenced:session:0",
  sid: "urn:xmpp:sid:0",
  stanzas: "urn:ietf:params:xml:ns:xmpp-stanzas",
  temporary: "http://webex.com/connect/temp-presence",
  upload: "urn:xmpp:http:upload:0",
  uploadTicket: "urn:presenced:upload:0",
} as const;

const parser = new DOMParser();

export function parseXml(text: string): Element {
  return parser.parseFromString(text, "text/xml").documentElement;
}

type Parent = Element | undefined;

export function children(parent: Parent, name?: string, namespace?: string): Element[] {
  const found = [];
  for (let one = parent?.firstElementChild; one; one = one.nextElementSibling)
    if ((!name || one.localName === name) && (!namespace || one.namespaceURI === namespace))
      found.push(one);
  return found;
}

export function child(parent: Parent, name?: string, namespace?: string): Element | undefined {
  for (let one = parent?.firstElementChild; one; one = one.nextElementSibling)
    if ((!name || one.localName === name) && (!namespace || one.namespaceURI === namespace))
      return one;
  return undefined;
}

/** Empty if it is missing. */
export function attribute(element: Parent, name: string): string {
  return element?.getAttribute(name) ?? "";
}

/** The text of a child; empty if it is missing. */
export function textOf(parent: Parent, name: string): string {
  return child(parent, name)?.textContent ?? "";
}

export function isTrue(value: string | undefined): boolean {
  return value === "true" || value === "1";
}

/** A submitted data form (XEP-0004). */
export function form(type: string, fields: Record<string, string | string[]>): Stanza {
  return stx`<x xmlns="${NS.data}" type="submit">${Object.entries({
    FORM_TYPE: type,
    ...fields,
  }).map(
    ([name, values]) =>
      stx`<field var="${name}">${[values].flat().map((value) => stx`<value>${value}</value>`)}</field>`,
  )}</x>`;
}

export function formValue(dataForm: Parent, name: string): string {
  return textOf(
    children(dataForm, "field").find((field) => attribute(field, "var") === name),
    "value",
  );
}
