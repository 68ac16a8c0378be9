// SPDX-License-Identifier: Apache-2.0
// Names, cards and photos from the directory. Only those that the page shows are fetched, many in one request.
import { base64, Refused } from "../connection/account";
import { site } from "../connection/site";
import {
  attribute,
  child,
  children,
  type Stanza,
  Strophe,
  stx,
  textOf,
} from "../connection/xml";
import { t } from "../i18n";
import { domainOf, isGuestAddress } from "../model/jid";
import { matches, type Named } from "../model/mentions";
import { domain, hasCondition, insist, iq, me, quietly } from "./client";
import { guest } from "./guest";
import { contacts } from "./roster";
import { batched, changed } from "./store";

const PEOPLE = "urn:presenced:people:0";
const BATCH_MAX = 200;
const KNOWN_MAX = 1000;
const NAME_WORDS_MAX = 3;
const FIELDS = [
  "name",
  "title",
  "department",
  "email",
  "work",
  "mobile",
  "home",
  "photo",
  "fixed",
] as const;
const PHOTO_PIXELS = 192;

/** Unknown fields are empty. photo: its hash. fixed: the user's own fields that the directory sets. */
export type Person = Record<(typeof FIELDS)[number], string>;

const NOBODY = Object.fromEntries(FIELDS.map((field) => [field, ""])) as Person;
const people = new Map<string, Person>();
const asked = new Set<string>();
const wanted = new Set<string>();
/** Object URLs by address and hash; empty while loading. */
const photos = new Map<string, string>();
/** The domains in which the directory has users. */
const directoryDomains = new Set<string>();
/** Counts the changes of names and photos. */
export let peopleVersion = 0;

function updated(): void {
  peopleVersion++;
  changed();
}

async function fetchPeople(jids: string[]): Promise<void> {
  const answer = await insist(() =>
    iq(
      "get",
      me,
      stx`<people xmlns="${PEOPLE}">${jids.map((jid) => stx`<person jid="${jid}"/>`)}</people>`,
    ),
  );
  for (const one of children(child(answer, "people"), "person")) {
    const jid = attribute(one, "jid");
    people.set(
      jid,
      Object.fromEntries(
        FIELDS.map((field) => [
          field,
          attribute(one, field) || (jid === me ? "" : (people.get(jid)?.[field] ?? "")),
        ]),
      ) as Person,
    );
    if (one.hasAttribute("name")) directoryDomains.add(domainOf(jid));
  }
  updated();
}

const fetchWanted = batched(0, () => {
  const jids = [...wanted];
  wanted.clear();
  for (let i = 0; i < jids.length; i += BATCH_MAX)
    quietly(fetchPeople(jids.slice(i, i + BATCH_MAX)));
});

/** What is known now. The rest is fetched. */
export function person(jid: string): Person {
  if (guest && jid === me) return { ...NOBODY, name: guest.name };
  if (!asked.has(jid) && jid.includes("@") && hasProfile(jid)) {
    asked.add(jid);
    wanted.add(jid);
    fetchWanted();
  }
  return people.get(jid) ?? NOBODY;
}

/** For a new session: everybody is fetched again when shown. */
export function refreshPeople(): void {
  asked.clear();
  for (const [key, url] of photos) if (!url) photos.delete(key);
  updated();
}

export function isServer(jid: string): boolean {
  return jid === domain || jid === site.domain;
}

/** Guests have no profile, and see none. Only those with one can be written to. */
export function hasProfile(jid?: string): jid is string {
  return jid !== undefined && !guest && !isServer(jid) && !isGuestAddress(jid);
}

/** A guest has no name but the nickname in a room. */
export function noteNick(jid: string | undefined, name: string): void {
  if (name && isGuestAddress(jid)) people.set(jid!, { ...NOBODY, name });
}

export function nameOf(jid: string): string {
  return isServer(jid)
    ? t("Announcements")
    : contacts.get(jid)?.name || person(jid).name || jid;
}

/** The name by which others know the user. */
export async function ownName(): Promise<string> {
  asked.add(me);
  if (!guest) await fetchPeople([me]).catch(() => {});
  return person(me).name;
}

/** Whether the server knows that nobody has the address. */
export async function isNobody(jid: string): Promise<boolean> {
  const answer = await iq(
    "get",
    me,
    stx`<people xmlns="${PEOPLE}"><person jid="${jid}"/></people>`,
  );
  const found = child(child(answer, "people"), "person");
  return !found || found.hasAttribute("unknown");
}

/** False for a guest, and for a user of another server. */
export function isColleague(jid: string): boolean {
  return (
    !isGuestAddress(jid) && (domainOf(jid) === domain || directoryDomains.has(domainOf(jid)))
  );
}

/** From presence (XEP-0153). */
export function setPhotoHash(jid: string, photo: string): void {
  const known = people.get(jid) ?? NOBODY;
  if (known.photo === photo) return;
  people.set(jid, { ...known, photo });
  updated();
}

async function readCard(jid: string): Promise<Element | undefined> {
  return child(await iq("get", jid, stx`<vCard xmlns="vcard-temp"/>`), "vCard");
}

async function fetchPhoto(jid: string, key: string): Promise<void> {
  const photo = child(await readCard(jid), "PHOTO");
  const data = textOf(photo, "BINVAL").replace(/\s/g, "");
  if (!/^[A-Za-z0-9+/]+={0,2}$/.test(data) || data.length % 4 !== 0) return;
  // The browser finds the real format. This type keeps the URL from being opened as a page.
  photos.set(
    key,
    URL.createObjectURL(
      new Blob([Uint8Array.from(atob(data), (byte) => byte.charCodeAt(0))], {
        type: "image/png",
      }),
    ),
  );
  updated();
}

/** An object URL, or empty. */
export function photoOf(jid: string, hash = person(jid).photo): string {
  const key = `${jid} ${hash}`;
  if (hash && !photos.has(key)) {
    photos.set(key, "");
    quietly(fetchPhoto(jid, key));
  }
  return photos.get(key) ?? "";
}

/** Of users at peers and other servers, only the vCard has the details. */
export async function completeCard(jid: string): Promise<void> {
  const card = await readCard(jid);
  const number = (kind: string) =>
    textOf(
      children(card, "TEL").find(
        (tel) => child(tel, kind) && (kind === "CELL" || !child(tel, "CELL")),
      ),
      "NUMBER",
    );
  const found = {
    name: textOf(card, "FN"),
    title: textOf(card, "TITLE"),
    department: textOf(child(card, "ORG"), "ORGUNIT"),
    email: textOf(child(card, "EMAIL"), "USERID"),
    work: number("WORK"),
    mobile: number("CELL"),
    home: number("HOME"),
  };
  // An external sender must not choose a colleague's name.
  if (!isColleague(jid)) found.name = "";
  people.set(jid, {
    ...person(jid),
    ...Object.fromEntries(Object.entries(found).filter(([, value]) => value)),
  });
  updated();
}

/** XEP-0055 */
async function searchNames(text: string): Promise<Named[]> {
  const answer = await iq(
    "set",
    domain,
    stx`<query xmlns="jabber:iq:search"><name>${text}</name></query>`,
  );
  return children(child(answer, "query"), "item").map((item) => {
    const jid = attribute(item, "jid");
    const name =
      textOf(item, "name") || `${textOf(item, "first")} ${textOf(item, "last")}`.trim();
    directoryDomains.add(domainOf(jid));
    if (!people.has(jid)) people.set(jid, { ...NOBODY, name });
    return { jid, name: name || jid };
  });
}

/** The directory cannot search by department or job title, so this covers contacts and those whom the page has shown. */
async function searchKnown(text: string): Promise<Named[]> {
  const unknown = [...contacts.keys()].filter((jid) => !asked.has(jid)).slice(0, KNOWN_MAX);
  for (const jid of unknown) asked.add(jid);
  for (let i = 0; i < unknown.length; i += BATCH_MAX)
    await fetchPeople(unknown.slice(i, i + BATCH_MAX));
  return [...people]
    .filter(
      ([, { title, department }]) =>
        (title || department) &&
        /[\p{L}\p{N}]/u.test(text) &&
        matches(`${title} ${department}`, text),
    )
    .map(([jid, { name }]) => ({ jid, name: name || jid }));
}

/** The directory finds names. If it finds nobody, the last words may be a department or a job title. */
export async function searchPeople(text: string): Promise<Named[]> {
  const words = text.split(/\s+/);
  const whole = await searchNames(text);
  for (
    let count = Math.min(words.length - 1, NAME_WORDS_MAX);
    whole.length === 0 && count > 0;
    count--
  ) {
    const found = (await searchNames(words.slice(0, count).join(" "))).slice(0, BATCH_MAX);
    if (found.length === 0) continue;
    for (const { jid } of found) asked.add(jid);
    await fetchPeople(found.map(({ jid }) => jid));
    return found.filter(({ jid }) =>
      matches(`${person(jid).title} ${person(jid).department}`, words.slice(count).join(" ")),
    );
  }
  return whole.length > 0 ? whole : searchKnown(text);
}

/** Replaces these elements of the user's vCard, and keeps the others. */
async function changeCard(elements: Record<string, Stanza | "">): Promise<void> {
  const card = await readCard(me).catch((error: unknown) =>
    hasCondition(error, "item-not-found") ? undefined : Promise.reject(error as Error),
  );
  const kept = children(card).filter(({ localName }) => !(localName in elements));
  const unchanged = Strophe.Stanza.unsafeXML(
    kept.map((one) => new XMLSerializer().serializeToString(one)).join(""),
  );
  await iq(
    "set",
    me,
    stx`<vCard xmlns="vcard-temp">${unchanged}${Object.values(elements)}</vCard>`,
  );
  await fetchPeople([me]);
}

export type Profile = Pick<Person, "name" | "title" | "email">;

export function isFixed(field: keyof Profile): boolean {
  return person(me).fixed.split(" ").includes(field);
}

/** Only the fields that have changed. */
export async function saveProfile(change: Partial<Profile>): Promise<void> {
  const { name, title, email } = change;
  await changeCard({
    ...(name !== undefined && { FN: name && stx`<FN>${name}</FN>` }),
    ...(title !== undefined && { TITLE: title && stx`<TITLE>${title}</TITLE>` }),
    ...(email !== undefined && {
      EMAIL: email && stx`<EMAIL><INTERNET/><USERID>${email}</USERID></EMAIL>`,
    }),
  });
  // The directory may have got the field since the form was opened.
  if ((Object.keys(change) as (keyof Profile)[]).some(isFixed))
    throw new Refused(t("Your organization's directory sets this."));
}

/** Crops the image to a small square. */
export async function savePhoto(image: ImageBitmap): Promise<void> {
  const canvas = new OffscreenCanvas(PHOTO_PIXELS, PHOTO_PIXELS);
  const context = canvas.getContext("2d")!;
  const side = Math.min(image.width, image.height);
  context.fillStyle = "white";
  context.fillRect(0, 0, PHOTO_PIXELS, PHOTO_PIXELS);
  context.imageSmoothingQuality = "high";
  context.drawImage(
    image,
    (image.width - side) / 2,
    (image.height - side) / 2,
    side,
    side,
    0,
    0,
    PHOTO_PIXELS,
    PHOTO_PIXELS,
  );
  const bytes = new Uint8Array(
    await (await canvas.convertToBlob({ type: "image/jpeg", quality: 0.88 })).arrayBuffer(),
  );
  await changeCard({
    PHOTO: stx`<PHOTO><TYPE>image/jpeg</TYPE><BINVAL>${base64(bytes)}</BINVAL></PHOTO>`,
  });
}
