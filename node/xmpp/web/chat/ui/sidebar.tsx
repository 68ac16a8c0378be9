// SPDX-License-Identifier: Apache-2.0
// The left column: the user, the search, and the lists of conversations and contacts.
import {
  BellOff,
  BellRing,
  Compass,
  LogOut,
  MessageSquarePlus,
  MessagesSquare,
  Pencil,
  Settings,
  SquarePen,
  UserPlus,
  Users,
  X,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { locale, t } from "../i18n";
import { shortTime } from "../model/format";
import { ME } from "../model/item";
import { bare } from "../model/jid";
import { summarize } from "../state/alerts";
import { me, report, stream } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import { list, listed, loadList, loadNextPage, unreadTotal } from "../state/inbox";
import { declineInvitation, invitations, openRoom } from "../state/membership";
import { unsent } from "../state/outbox";
import { nameOf } from "../state/people";
import { preferences, setPreferences } from "../state/preferences";
import { describe, showName, type State, stateOf } from "../state/presence";
import { answerRequest, requests } from "../state/roster";
import { logOut } from "../state/session";
import { openConversation, view } from "../state/view";
import { Avatar, ConversationAvatar, Dot, RoomAvatar } from "./avatar";
import { showAddContact } from "./contact_dialogs";
import { Contacts } from "./contacts";
import { conversationMenu } from "./conversation";
import { Finder, focusFinder } from "./finder";
import { confirm, Field, FormDialog, show, showMenu } from "./layers";
import { showBrowseRooms, showNewRoom } from "./room_dialogs";
import { showSettings } from "./settings";
import { Empty, IconButton, ListEnd, Loading, moveFocus, Problem } from "./widgets";

const ROWS = 30; // are rendered at first, and as many more when the user scrolls

function showOwnMenu(anchor: HTMLElement): void {
  const statusDialog = () => (
    <FormDialog
      title={t("Status message")}
      verb={t("Save")}
      submit={(value) => setPreferences({ status: value("status") })}
    >
      <Field
        label={t("What your contacts see")}
        name="status"
        value={preferences.status}
        maxLength={100}
      />
    </FormDialog>
  );
  const leave = () =>
    unsent().length > 0
      ? confirm(
          t("Log out"),
          t("Some messages are not sent yet, and will be lost."),
          t("Log out"),
          () => void logOut(),
        )
      : void logOut();
  showMenu(anchor, t("Status and settings"), [
    ...(["online", "away", "dnd"] as const).map((one) => ({
      label: showName(one),
      icon: () => <Dot state={{ show: one, status: "" }} />,
      action: () => setPreferences({ show: one }),
    })),
    { label: t("Status message"), icon: Pencil, action: () => show(statusDialog) },
    "-",
    { label: t("Settings"), icon: Settings, action: showSettings },
    { label: t("Log out"), icon: LogOut, action: leave },
  ]);
}

function Head() {
  const state: State = stream.isConnected ? stateOf(me)! : { show: "offline", status: "" };
  const showNew = (anchor: HTMLElement) =>
    showMenu(anchor, t("New"), [
      { label: t("Write to a colleague"), icon: MessageSquarePlus, action: focusFinder },
      { label: t("Create a room"), icon: Users, action: () => showNewRoom() },
      { label: t("Browse rooms"), icon: Compass, action: showBrowseRooms },
      { label: t("Add a contact"), icon: UserPlus, action: () => showAddContact() },
    ]);
  return (
    <div class="sidebar-head">
      <button
        id="me"
        aria-haspopup="menu"
        title={t("Status and settings")}
        onClick={(event) => showOwnMenu(event.currentTarget)}
      >
        <Avatar jid={me} state={state} />
        <span class="lines">
          <strong>{nameOf(me)}</strong>
          <span class="state">{describe(state)}</span>
        </span>
      </button>
      <IconButton icon={SquarePen} label={t("New")} hasMenu onClick={showNew} />
    </div>
  );
}

function previewOf({ counter, room, draft, typing, jid }: Conversation) {
  const { last } = counter.summary;
  const stuck = unsent().findLast(
    ({ conversation, phase }) =>
      conversation.jid === jid && (phase === "failed" || !stream.isConnected),
  );
  if (stuck)
    return (
      <>
        <em class="bad">
          {stuck.phase === "failed" ? t("Not sent.") : `${t("Not sent yet")}:`}
        </em>{" "}
        {summarize(stuck.item)}
      </>
    );
  if (typing.size > 0 && !room) return <em>{t("typing…")}</em>;
  if (draft.text && view.open?.jid !== jid)
    return (
      <>
        <em>{t("Draft:")}</em> {draft.text}
      </>
    );
  if (!last) return list.problem ? "" : t("No messages yet");
  const author =
    last.kind === "tombstone" ? "" : last.author === ME ? t("You") : room && authorName(last);
  return author ? `${author}: ${summarize(last)}` : summarize(last);
}

function Row({ conversation, isTabStop }: { conversation: Conversation; isTabStop: boolean }) {
  const {
    jid,
    title,
    isMuted,
    counter: {
      summary: { unread, mentions, time },
    },
  } = conversation;
  const menu = (event: MouseEvent) => {
    event.preventDefault();
    showMenu(event.currentTarget as HTMLElement, title, conversationMenu(conversation));
  };
  return (
    <li>
      <button
        class={`row ${unread > 0 && !isMuted ? "is-unread" : ""}`}
        data-jid={jid}
        tabIndex={isTabStop ? 0 : -1}
        aria-current={view.open === conversation}
        onClick={() => openConversation(conversation)}
        onContextMenu={menu}
      >
        <ConversationAvatar conversation={conversation} size="large" />
        <span class="lines">
          <span class="line">
            <strong>{title}</strong>
            {isMuted && <BellOff aria-label={t("Muted")} role="img" />}
            {time > 0 && <time>{shortTime(time, Date.now(), locale())}</time>}
          </span>
          <span class="line">
            <span class="preview">{previewOf(conversation)}</span>
            {mentions > 0 && (
              <span
                class="badge mentions"
                role="img"
                data-count={mentions}
                aria-label={t("Mentions: {0}", mentions)}
              >
                @
              </span>
            )}
            {unread > 0 && (
              <span
                class={`badge unread ${isMuted ? "quiet" : ""}`}
                role="img"
                aria-label={t("Unread: {0}", unread)}
              >
                {unread > 99 ? "99+" : unread}
              </span>
            )}
          </span>
        </span>
      </button>
    </li>
  );
}

function Requests() {
  const answers = (accept: () => void, decline: () => void, verb: string) => (
    <span class="answers">
      <button class="button primary small" onClick={accept}>
        {verb}
      </button>
      <button class="button small" onClick={decline}>
        {t("Decline")}
      </button>
    </span>
  );
  return (
    <>
      {[...requests].slice(0, 3).map((jid) => (
        <div key={jid} class="request">
          <Avatar jid={jid} />
          <span>
            <strong>{nameOf(jid)}</strong>
            <small>{t("{0} asks to see your status.", jid)}</small>
            {answers(
              () => answerRequest(jid, true),
              () => answerRequest(jid, false),
              t("Accept"),
            )}
          </span>
        </div>
      ))}
      {[...invitations].slice(0, 3).map(([jid, { name, inviter, password }]) => (
        <div key={jid} class="request">
          <RoomAvatar jid={jid} />
          <span>
            <strong>{name}</strong>
            <small>
              {t(
                "{0} invites you to this room.",
                bare(inviter) === jid ? inviter.slice(jid.length + 1) : nameOf(bare(inviter)),
              )}
            </small>
            {answers(
              () => report(openRoom(jid, password)),
              () => declineInvitation(jid),
              t("Join"),
            )}
          </span>
        </div>
      ))}
    </>
  );
}

function Conversations() {
  const [limit, setLimit] = useState(ROWS);
  const all = listed();
  if (view.open && !view.open.isListed && list.isLoaded) all.unshift(view.open);
  const shown = all.slice(0, limit);
  const tabStop = shown.find((one) => one === view.open) ?? shown[0];
  const more = () => {
    loadNextPage();
    setLimit(limit + ROWS);
  };
  if (!list.isLoaded) return <Loading />;
  return (
    <>
      <Problem text={list.problem}>
        <button class="link" onClick={() => void loadList()}>
          {t("Try again")}
        </button>
      </Problem>
      {all.length === 0 && !list.problem && (
        <Empty icon={MessagesSquare} title={t("No conversations yet")}>
          <p>{t("Search for a colleague above to start one.")}</p>
        </Empty>
      )}
      <ul id="conversations" onKeyDown={(event) => moveFocus(event, ".row")}>
        {shown.map((one) => (
          <Row key={one.jid} conversation={one} isTabStop={one === tabStop} />
        ))}
      </ul>
      {(all.length > limit || list.next) && (
        <ListEnd key={`${shown.length} ${list.next}`} reached={more} />
      )}
    </>
  );
}

/** Browsers ask for this permission only after a click. */
function NotificationOffer() {
  const [, update] = useState(0);
  if (window.Notification?.permission !== "default" || preferences.isOfferDeclined) return null;
  return (
    <p class="offer">
      <BellRing />
      <button
        class="link"
        onClick={() => void Notification.requestPermission().then(() => update(Date.now()))}
      >
        {t("Turn on desktop notifications")}
      </button>
      <IconButton
        icon={X}
        label={t("No, thanks")}
        onClick={() => setPreferences({ isOfferDeclined: true })}
      />
    </p>
  );
}

export function Sidebar() {
  const [isContacts, setContacts] = useState(false);
  const total = unreadTotal();
  return (
    <nav id="sidebar" aria-label={t("Chats and contacts")}>
      {!view.open && <h1 class="unseen only-narrow">{t("Chat")}</h1>}
      <Head />
      <Finder>
        <div class="tabs">
          <button id="tab-chats" aria-pressed={!isContacts} onClick={() => setContacts(false)}>
            {t("Chats")}
            {total > 0 && (
              <span class="badge" role="img" aria-label={t("Unread: {0}", total)}>
                {total > 99 ? "99+" : total}
              </span>
            )}
          </button>
          <button id="tab-contacts" aria-pressed={isContacts} onClick={() => setContacts(true)}>
            {t("Contacts")}
          </button>
        </div>
        <div class="scroller" key={isContacts}>
          <Requests />
          {isContacts ? <Contacts /> : <Conversations />}
        </div>
      </Finder>
      <NotificationOffer />
    </nav>
  );
}
