// SPDX-License-Identifier: Apache-2.0
// Opens and copies links to people, rooms and messages (model/link.ts), and follows clicks on notifications.
import { Link2 } from "lucide-preact";
import { Refused, save, take } from "../connection/account";
import { t } from "../i18n";
import { decodeIfValid } from "../model/format";
import { type Link, readLink, writeLink } from "../model/link";
import { domainOf } from "../model/jid";
import { readMessage } from "../state/archive";
import { findRingingCall } from "../state/call_receive";
import { me, quietly, report } from "../state/client";
import { conversationOf, conversations } from "../state/conversation";
import { guest, secretIn, withGuests } from "../state/guest";
import { list, refresh } from "../state/inbox";
import { acceptInvitation, openRoom } from "../state/membership";
import type { Address } from "../state/parse";
import { rooms, SERVICE } from "../state/room";
import { changed, onChange, toast } from "../state/store";
import { closeConversation, openConversation } from "../state/view";
import { onNotificationClick } from "../state/worker";
import { showFile } from "./file";
import { FormDialog, type MenuItem, show } from "./layers";

const PAGE = `${location.origin}${location.pathname}#`;

interface Launches {
  launchQueue?: { setConsumer(consumer: (launch: { targetURL?: string }) => void): void };
}

let hasPending = true;

export function copyText(text: string, notice = ""): void {
  navigator.clipboard.writeText(text).then(
    () => notice && toast(notice),
    () => toast(t("The browser does not allow copying here."), true),
  );
}

export function copyLinkItem({ jid, kind }: Address, id?: string): MenuItem | false {
  const isRoom = kind === "room";
  const url = PAGE + writeLink({ jid, isRoom, id, from: id && !isRoom ? me : undefined });
  const action = () => copyText(url, t("The link is copied."));
  return (isRoom || kind === "chat") && { label: t("Copy link"), icon: Link2, action };
}

async function showMessage(address: Address, id: string | undefined): Promise<void> {
  if (!id) return;
  const found = await readMessage(address, id);
  if (!found) throw new Refused(t("That message is not in your history."));
  openConversation(found.address, found.item);
}

/** Anybody can send a link, and a join shows the user to the room. */
async function openRoomLink({ jid, id }: Link): Promise<void> {
  const after = () => report(showMessage({ jid, kind: "room" }, id));
  if (!conversations.get(jid)?.isListed) await refresh(jid).catch(() => {});
  const known = conversations.get(jid);
  if (known?.room && known.isListed) return openRoom(jid).then(after);
  show(() => (
    <FormDialog
      title={t("Join this room?")}
      verb={t("Join")}
      submit={() => acceptInvitation(jid).then(after)}
    >
      <p>{jid}</p>
    </FormDialog>
  ));
}

async function openLink(text: string): Promise<void> {
  if (text === "call") return findRingingCall();
  if (/^file:[0-9a-f]{32}%2F/.test(text)) return showFile(decodeIfValid(text.slice(5)));
  const secret = secretIn(text);
  if (secret !== undefined) return withGuests((script) => script.openLink(secret));
  const link = readLink(text);
  if (guest && link && !rooms.has(link.jid))
    throw new Refused(t("As a guest, you can use only the rooms to which you were invited."));
  if (!link) throw new Refused(t("This link names no person or room."));
  if (link.isRoom || rooms.has(link.jid) || domainOf(link.jid) === SERVICE)
    return openRoomLink(link);
  const conversation = conversationOf({
    jid: link.jid === me ? (link.from ?? me) : link.jid,
    kind: "chat",
  });
  if (link.body && !conversation.draft.text) {
    closeConversation(); // the message field reads the draft when it appears
    await Promise.resolve();
    conversation.draft.text = link.body;
  }
  openConversation(conversation);
  await showMessage(conversation, link.id);
}

/** Moves the link from the address to storage, where it outlasts the redirects of a login. */
function keepFragment(): void {
  if (!location.hash) return;
  save("link", location.hash.slice(1));
  history.replaceState(history.state, "", location.pathname + location.search);
  hasPending = true;
  changed();
}

/** Before the login. */
export function watchLinks(): void {
  let first: string | undefined = location.href;
  keepFragment();
  addEventListener("hashchange", keepFragment);
  // The installed app gets links in its open window. It also reports the URL that it has started with.
  (window as Launches).launchQueue?.setConsumer(({ targetURL }) => {
    if (list.isLoaded || targetURL !== first) location.hash = new URL(targetURL ?? PAGE).hash;
    first = undefined;
  });
  onChange(() => {
    if (!hasPending || !list.isLoaded) return;
    hasPending = false;
    const text = take<string>("link");
    if (text) report(openLink(text));
    const room = take<string>("accepted");
    if (room) withGuests((script) => script.showAccess(room));
  });
  addEventListener("click", (event) => {
    const text = (event.target as Element).closest("a")?.href.replace(PAGE, "");
    if (!text?.startsWith("xmpp:")) return;
    event.preventDefault();
    report(openLink(text));
  });
  onNotificationClick(({ address, isCall }) => {
    if (address && list.isLoaded) openConversation(address);
    if (isCall && list.isLoaded) quietly(findRingingCall());
  });
}
