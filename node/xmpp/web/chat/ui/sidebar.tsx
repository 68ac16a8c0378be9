// SPDX-License-Identifier: Apache-2.0
// The left column: the user, the search, and the lists of conversations and contacts.
import {
  BellOff,
  BellRing,
  Bookmark,
  BookUser,
  Clock,
  Compass,
  LogOut,
  MessageSquarePlus,
  MessagesSquare,
  Settings,
  SquarePen,
  Star,
  UserPlus,
  Users,
  VolumeX,
  X,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { site } from "../connection/site";
import { locale, t } from "../i18n";
import { clockTime, daysBetween, fullTime, shortTime } from "../model/format";
import { ME } from "../model/item";
import { isQuiet } from "../model/quiet";
import { summarize } from "../state/alerts";
import { me, report, stream } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import { conversationsWithWork } from "../state/drafts";
import { uploads } from "../state/files";
import { guest, withGuests } from "../state/guest";
import { askIdlePermission, idlePermission } from "../state/idle";
import { list, listed, loadList, loadNextPage, unreadTotal } from "../state/inbox";
import { declineInvitation, describeInvitation, openRoom } from "../state/membership";
import { unsent } from "../state/outbox";
import { nameOf } from "../state/people";
import { isSavingLate, preferences, setPreferences } from "../state/preferences";
import { describe, type State, stateOf } from "../state/presence";
import { answerRequest, requests } from "../state/roster";
import { chosenStatus } from "../state/status";
import { openConversation, view } from "../state/view";
import { mayPlay } from "../state/worker";
import { Avatar, ConversationAvatar, RoomAvatar, useWatchedState } from "./avatar";
import { showSaved } from "./collections";
import { showAddContact, showDirectoryGroups } from "./contact_dialogs";
import { Contacts } from "./contacts";
import { conversationMenu } from "./conversation";
import { askAndLogOut } from "./farewell";
import { Finder, focusFinder } from "./finder";
import { showMenu } from "./layers";
import { showBrowseRooms, showNewRoom } from "./room_dialogs";
import { Mentions } from "./search";
import { showSettings } from "./settings";
import { statusItems } from "./status";
import { Empty, IconButton, ListEnd, Loading, moveFocus, Problem } from "./widgets";

const ROWS = 30; // are rendered at first, and as many more when the user scrolls

function showOwnMenu(anchor: HTMLElement): void {
  showMenu(anchor, t("Status and settings"), [
    ...statusItems(),
    "-",
    { label: t("Saved messages"), icon: Bookmark, action: showSaved },
    guest
      ? {
          label: t("Your guest access"),
          icon: Users,
          action: () => withGuests((script) => script.showAccess()),
        }
      : site.hasGuests && {
          label: t("My guests"),
          icon: Users,
          action: () => withGuests((script) => script.showGuests()),
        },
    { label: t("Settings"), icon: Settings, action: showSettings },
    { label: t("Log out"), icon: LogOut, action: () => void askAndLogOut() },
  ]);
}

function ownNotes(): string[] {
  const { until } = chosenStatus();
  const end = (daysBetween(Date.now(), until) === 0 ? clockTime : fullTime)(until, locale());
  return [
    until ? t("until {0}", end) : "",
    isQuiet(preferences.quietHours, Date.now()) ? t("Quiet hours") : "",
    isSavingLate ? t("Not saved yet") : "",
  ].filter(Boolean);
}

function Head() {
  const state: State = stream.isConnected ? stateOf(me)! : { show: "offline", status: "" };
  const showNew = (anchor: HTMLElement) =>
    showMenu(anchor, t("New"), [
      { label: t("Write to a colleague"), icon: MessageSquarePlus, action: focusFinder },
      site.mayCreateRooms && {
        label: t("Create a room"),
        icon: Users,
        action: () => showNewRoom(),
      },
      site.hasRooms && { label: t("Browse rooms"), icon: Compass, action: showBrowseRooms },
      { label: t("Add a contact"), icon: UserPlus, action: () => showAddContact() },
      { label: t("Add a directory group"), icon: BookUser, action: showDirectoryGroups },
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
          <span class="state">{[describe(state), ...ownNotes()].join(" · ")}</span>
        </span>
      </button>
      {!guest && <IconButton icon={SquarePen} label={t("New")} hasMenu onClick={showNew} />}
    </div>
  );
}

/** What the user has to take care of. */
function troubleOf({ jid, draft }: Conversation) {
  const failed = [...uploads].find(
    ({ conversation, problem }) => conversation.jid === jid && problem,
  );
  const name = failed?.file.name ?? draft.lostFiles[0];
  if (name)
    return (
      <>
        <em class="bad">{t("Not sent.")}</em> {name}
      </>
    );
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
  return undefined;
}

function previewOf({ counter, room, draft, typing, jid }: Conversation) {
  const { last } = counter.summary;
  const text = draft.edit?.text ?? (draft.text || draft.files[0]?.name);
  if (typing.size > 0 && !room) return <em>{t("typing…")}</em>;
  if (text && view.open?.jid !== jid)
    return (
      <>
        <em>{t("Draft:")}</em> {text}
      </>
    );
  if (!last) return list.problem ? "" : t("No messages yet");
  const author =
    last.kind === "tombstone" || last.kind === "call"
      ? ""
      : last.author === ME
        ? t("You")
        : room && authorName(last);
  return author ? `${author}: ${summarize(last)}` : summarize(last);
}

function Row({ conversation, isTabStop }: { conversation: Conversation; isTabStop: boolean }) {
  const {
    jid,
    title,
    isMuted,
    isMarked,
    isFavourite,
    counter: {
      summary: { unread, mentions, time },
    },
  } = conversation;
  // Watching reveals the user's own presence, so a first message that was never opened is not enough.
  const { kind, counter } = conversation;
  const isKnown = isFavourite || counter.hasPosition || unread === 0;
  const state = useWatchedState(kind === "chat" && isKnown ? jid : undefined) ?? stateOf(jid);
  const menu = (event: MouseEvent) => {
    event.preventDefault();
    showMenu(event.currentTarget as HTMLElement, title, conversationMenu(conversation));
  };
  return (
    <li>
      <button
        class={`row ${isMarked || (unread > 0 && !isMuted) ? "is-unread" : ""}`}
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
            {state && <span class="unseen">{describe(state)}</span>}
            {isFavourite && <Star class="favourite" aria-label={t("Favourite")} role="img" />}
            {isMuted && <BellOff aria-label={t("Muted")} role="img" />}
            {time > 0 && <time>{shortTime(time, Date.now(), locale())}</time>}
          </span>
          <span class="line">
            <span class="preview">{troubleOf(conversation) ?? previewOf(conversation)}</span>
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
            {isMarked && unread === 0 && (
              <span class="badge marked" role="img" aria-label={t("Unread")} />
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
              () => report(answerRequest(jid, true)),
              () => report(answerRequest(jid, false)),
              t("Accept"),
            )}
          </span>
        </div>
      ))}
      {preferences.invitations.slice(0, 3).map((one) => (
        <div key={one.jid} class="request">
          <RoomAvatar jid={one.jid} />
          <span>
            <strong>{one.name}</strong>
            <small>{describeInvitation(one)}</small>
            {answers(
              () => report(openRoom(one.jid, one.password)),
              () => declineInvitation(one),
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
  const unlisted = new Set([...(view.open ? [view.open] : []), ...conversationsWithWork()]);
  all.unshift(...[...unlisted].filter(({ isListed }) => !isListed));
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
          {!guest && <p>{t("Search for a colleague above to start one.")}</p>}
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

function IdleOffer() {
  if (idlePermission !== "prompt" || preferences.isIdleOfferDeclined) return null;
  return (
    <p class="offer">
      <Clock />
      <button class="link" onClick={askIdlePermission}>
        {t("Let my status follow this computer")}
      </button>
      <IconButton
        icon={X}
        label={t("No, thanks")}
        onClick={() => setPreferences({ isIdleOfferDeclined: true })}
      />
    </p>
  );
}

/** Browsers ask for this permission only after a click. */
function NotificationOffer() {
  const [, update] = useState(0);
  if (window.Notification?.permission !== "default" || preferences.isOfferDeclined)
    return <IdleOffer />;
  return (
    <p class="offer">
      <BellRing />
      <button
        class="link"
        onClick={() => void Notification.requestPermission().then(() => update(Date.now()))}
      >
        {t("Turn on notifications")}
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
  const [tab, setTab] = useState<"chats" | "contacts" | "mentions">("chats");
  const tabOf = (one: typeof tab) => ({
    id: `tab-${one}`,
    "aria-pressed": tab === one,
    onClick: () => setTab(one),
  });
  const mentions = listed().reduce((sum, { counter }) => sum + counter.summary.mentions, 0);
  const total = unreadTotal();
  return (
    <nav id="sidebar" aria-label={t("Chats and contacts")}>
      {!view.open && <h1 class="unseen only-narrow">{t("Chat")}</h1>}
      <Head />
      <Finder>
        <div class="tabs">
          <button {...tabOf("chats")}>
            {t("Chats")}
            {total > 0 && (
              <span class="badge" role="img" aria-label={t("Unread: {0}", total)}>
                {total > 99 ? "99+" : total}
              </span>
            )}
          </button>
          {!guest && <button {...tabOf("contacts")}>{t("Contacts")}</button>}
          <button {...tabOf("mentions")}>
            {t("Mentions")}
            {mentions > 0 && (
              <span
                class="badge marked mentions"
                role="img"
                aria-label={t("Unread: {0}", mentions)}
              />
            )}
          </button>
        </div>
        <div class="scroller" key={tab}>
          <Requests />
          {{ chats: <Conversations />, contacts: <Contacts />, mentions: <Mentions /> }[tab]}
        </div>
      </Finder>
      <NotificationOffer />
      {preferences.hasSound && !mayPlay() && (
        <p id="mute-notice" class="offer">
          <VolumeX />
          <button class="link">{t("Click here to allow sounds")}</button>
        </p>
      )}
    </nav>
  );
}
