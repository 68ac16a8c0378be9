// SPDX-License-Identifier: Apache-2.0
// The open conversation: its heading, messages, message field and side panel.
import {
  ArrowLeft,
  Bell,
  BellOff,
  BellRing,
  CheckCheck,
  EllipsisVertical,
  EyeOff,
  Info,
  Lock,
  MessageSquareDot,
  Paperclip,
  PhoneOutgoing,
  Pin,
  Presentation,
  Search,
  Star,
  StarOff,
  UserPlus,
  Users,
  X,
} from "lucide-preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { site } from "../connection/site";
import { t } from "../i18n";
import { telUrl } from "../model/format";
import { isGuestAddress } from "../model/jid";
import { levelOf } from "../state/alerts";
import { hasAnnouncements } from "../state/announcements";
import { me, quietly, report } from "../state/client";
import { loadPins } from "../state/collections";
import type { Conversation, Options } from "../state/conversation";
import { conversationsWithWork, discardDraft, hasDraft } from "../state/drafts";
import { guest } from "../state/guest";
import { setOptions } from "../state/inbox";
import { describeInvitation, enter, joinAndKeep, openRoom } from "../state/membership";
import { sendText } from "../state/outbox";
import { person } from "../state/people";
import { markAllRead } from "../state/positions";
import { preferences } from "../state/preferences";
import { requestVoice } from "../state/room_admin";
import { blocked, setBlocked } from "../state/roster";
import { toast } from "../state/store";
import { clearMark, closeConversation, showNewest, showPanel, view } from "../state/view";
import { ConversationAvatar, StateText, useWatchedState } from "./avatar";
import { CallButtons, callMenu } from "./call";
import { Card, personMenu } from "./card";
import { FilesPanel, PinsPanel } from "./collections";
import { addFiles, Composer } from "./composer";
import { Field, FormDialog, type MenuItems, show, showMenu } from "./layers";
import { copyLinkItem } from "./links";
import { Messages } from "./messages";
import { roomMenu, showAddPeople, showNewRoom } from "./room_dialogs";
import { RoomPanel } from "./room_panel";
import { SearchPanel } from "./search";
import { IconButton, isComposing } from "./widgets";

/** It closes the conversation, because opening it removes the mark. */
export function markUnread(conversation: Conversation, markedId = ""): void {
  report(
    setOptions(conversation, { isMarked: true, markedId }).then(
      () => view.open === conversation && back(),
    ),
  );
}

function showLevels(conversation: Conversation): void {
  const chosen = conversation.isMuted ? "muted" : levelOf(conversation);
  const levels = [
    ["all", t("All messages"), ""],
    ["mentions", t("Mentions and keywords"), ""],
    ["muted", t("Muted"), t("Only mentions notify and count in the total.")],
  ] as const;
  const save = (level: string) =>
    setOptions(
      conversation,
      level === "muted"
        ? { isMuted: true }
        : { isMuted: false, notify: level as Options["notify"] },
    );
  show(() => (
    <FormDialog
      title={t("Notifications")}
      verb={t("Save")}
      submit={(value) => save(value("level"))}
    >
      <fieldset class="cards">
        <legend>{conversation.title}</legend>
        {levels.map(([level, name, hint]) => (
          <label>
            <input type="radio" name="level" value={level} defaultChecked={level === chosen} />
            <span>
              {name}
              <small>{hint}</small>
            </span>
          </label>
        ))}
      </fieldset>
    </FormDialog>
  ));
}

/** For a conversation that the server lists. */
function optionItems(conversation: Conversation): MenuItems {
  const { isFavourite, isMarked, room, counter } = conversation;
  if (room ? !room.isLocal : !counter.summary.newestId) return [];
  return [
    counter.summary.unread === 0 &&
      !isMarked && {
        label: t("Mark as unread"),
        icon: MessageSquareDot,
        action: () => markUnread(conversation),
      },
    {
      label: isFavourite ? t("Remove from favourites") : t("Add to favourites"),
      icon: isFavourite ? StarOff : Star,
      action: () => report(setOptions(conversation, { isFavourite: !isFavourite })),
    },
    room && {
      label: t("Notifications"),
      icon: BellRing,
      action: () => showLevels(conversation),
    },
  ];
}

function mayStartGroup({ kind, jid }: Conversation): boolean {
  return kind === "chat" && jid !== me && site.mayCreateRooms;
}

export function conversationMenu(conversation: Conversation): MenuItems {
  const { jid, kind, isMuted, isListed, isMarked, room, counter } = conversation;
  const read = () => {
    markAllRead(conversation);
    clearMark(conversation);
  };
  const hide = () => {
    markAllRead(conversation);
    report(
      setOptions(conversation, { isMarked: false, markedId: "" }, true).then(
        () => view.open === conversation && back(),
      ),
    );
  };
  return [
    (counter.summary.unread > 0 || isMarked) && {
      label: t("Mark as read"),
      icon: CheckCheck,
      action: read,
    },
    ...(isListed ? optionItems(conversation) : []),
    isListed && {
      label: isMuted ? t("Unmute") : t("Mute"),
      icon: isMuted ? Bell : BellOff,
      action: () => report(setOptions(conversation, { isMuted: !isMuted })),
    },
    isListed &&
      !room &&
      !hasAnnouncements(conversation) && {
        label: t("Hide until the next message"),
        icon: EyeOff,
        action: hide,
      },
    copyLinkItem(conversation),
    "-",
    ...callMenu(conversation),
    mayStartGroup(conversation) && {
      label: t("Start a group chat"),
      icon: Users,
      action: () => showNewRoom([jid]),
    },
    ...(room ? roomMenu(conversation) : kind === "chat" ? personMenu(jid) : []),
  ];
}

function back(): void {
  const jid = view.open?.jid ?? "";
  if (history.state) history.back();
  closeConversation();
  setTimeout(() =>
    document
      .querySelector<HTMLElement>(`#sidebar .row[data-jid="${CSS.escape(jid)}"]`)
      ?.focus(),
  );
}

/** The tab opens first, because browsers allow that only right after a click. */
function startMeeting(conversation: Conversation): void {
  const url = site.meetingUrl!.replaceAll("{id}", crypto.randomUUID().replaceAll("-", ""));
  open(url, "_blank", "noreferrer");
  sendText(conversation, t("Join the meeting: {0}", url));
  showNewest(conversation);
}

/** What only the open conversation offers. */
function openItems(conversation: Conversation): MenuItems {
  const { room, kind } = conversation;
  return [
    Boolean(site.meetingUrl) &&
      !guest &&
      !obstacle(conversation) && {
        label: t("Start a meeting"),
        icon: Presentation,
        action: () => startMeeting(conversation),
      },
    room?.isLocal && {
      label: t("Pinned messages"),
      icon: Pin,
      action: () => showPanel("pins"),
    },
    kind !== "announcement" && {
      label: t("Files"),
      icon: Paperclip,
      action: () => showPanel("files"),
    },
  ];
}

function DialLink({ number }: { number: string }) {
  const label = t("Dial {0} on the telephone", number);
  return number ? (
    <a class="icon-button only-wide" href={telUrl(number)} aria-label={label} title={label}>
      <PhoneOutgoing />
    </a>
  ) : null;
}

function Heading({ conversation }: { conversation: Conversation }) {
  const { jid, kind, room, title, isMuted } = conversation;
  const state = useWatchedState(kind === "chat" ? jid : undefined);
  const job = kind === "chat" ? person(jid).title : "";
  const toggle = (panel: typeof view.panel) =>
    showPanel(view.panel === panel ? undefined : panel);
  const canAdd = room ? room.mayInvite : mayStartGroup(conversation);
  const items = [...openItems(conversation), "-" as const, ...conversationMenu(conversation)];
  return (
    <header class="heading">
      <IconButton icon={ArrowLeft} label={t("Back")} look="only-narrow" onClick={back} />
      <ConversationAvatar conversation={conversation} />
      <div class="lines">
        <div class="line">
          <h1>{title}</h1>
          {room?.info?.features.has("muc_membersonly") && (
            <Lock role="img" aria-label={t("Private room")} />
          )}
          {isMuted && <BellOff role="img" aria-label={t("Muted")} />}
        </div>
        <small>
          {room ? (
            room.subject || room.info?.description
          ) : state ? (
            <StateText state={state} />
          ) : (
            kind === "chat" && (job || (title !== jid && jid))
          )}
        </small>
      </div>
      <CallButtons address={conversation} />
      {kind === "chat" && jid !== me && <DialLink number={person(jid).work} />}
      {room && room.pins.length > 0 && (
        <IconButton
          icon={Pin}
          label={t("{0} pinned messages", room.pins.length)}
          look="only-wide"
          isPressed={view.panel === "pins"}
          onClick={() => toggle("pins")}
        />
      )}
      {canAdd && (
        <IconButton
          icon={UserPlus}
          label={t("Add people")}
          look="only-wide"
          onClick={() => (room ? showAddPeople(room) : showNewRoom([jid]))}
        />
      )}
      <IconButton
        icon={Search}
        label={t("Search messages")}
        isPressed={view.panel === "search"}
        onClick={() => toggle("search")}
      />
      {(room || kind === "chat") && (
        <IconButton
          icon={room ? Users : Info}
          label={t("Details")}
          isPressed={view.panel === "details"}
          onClick={() => toggle("details")}
        />
      )}
      {items.some((item) => typeof item === "object") && (
        <IconButton
          icon={EllipsisVertical}
          label={t("More")}
          hasMenu
          onClick={(anchor) => showMenu(anchor, title, items)}
        />
      )}
    </header>
  );
}

/** Why the user cannot write, and what helps. */
function obstacle(
  conversation: Conversation,
): [text: string, verb?: string, action?: () => void] | undefined {
  const { jid, kind, room } = conversation;
  if (kind === "announcement") return [t("Nobody reads replies to announcements.")];
  if (kind === "chat" && isGuestAddress(jid))
    return [t("A guest can be reached only in a room.")];
  if (blocked.has(jid))
    return [
      t("You have blocked {0}.", conversation.title),
      t("Unblock"),
      () => report(setBlocked(jid, false)),
    ];
  if (room?.self?.role === "visitor")
    return [
      t("Only those whom a moderator allows can write here."),
      t("Ask to write"),
      () => report(requestVoice(room).then(() => toast(t("The moderators were asked.")))),
    ];
  const invitation = preferences.invitations.find((one) => one.jid === jid);
  if (invitation && room?.phase === "out")
    return [
      describeInvitation(invitation),
      t("Join"),
      () => report(openRoom(jid, invitation.password)),
    ];
  if (room?.phase !== "out" || ["", "wait"].includes(room.condition)) return undefined;
  const askPassword = () =>
    show(() => (
      <FormDialog
        title={conversation.title}
        verb={t("Join")}
        submit={(value) => joinAndKeep(conversation, value("password"))}
      >
        <Field label={t("The room's password")} name="password" required />
      </FormDialog>
    ));
  return room.condition === "not-authorized"
    ? [room.problem, t("Enter the password"), askPassword]
    : [room.problem, t("Try again"), () => report(joinAndKeep(conversation))];
}

function Panel({ conversation }: { conversation: Conversation }) {
  const { jid, kind, room } = conversation;
  const title = {
    search: t("Search messages"),
    files: t("Files"),
    pins: t("Pinned messages"),
    details: t("Details"),
  }[view.panel!];
  const panel = useRef<HTMLElement>(null);
  const close = () => {
    view.focusRequests++;
    showPanel(undefined);
  };
  useLayoutEffect(() => {
    if (document.activeElement?.closest(".heading"))
      (
        panel.current!.querySelector<HTMLElement>("input") ??
        panel.current!.querySelector("button")
      )?.focus();
  }, [view.panel]);
  return (
    <aside
      ref={panel}
      id="panel"
      aria-label={title}
      onKeyDown={(event) => event.key === "Escape" && !isComposing(event) && close()}
    >
      <div class="heading">
        <h2>{title}</h2>
        <IconButton icon={X} label={t("Close")} onClick={close} />
      </div>
      {view.panel === "search" ? (
        <SearchPanel conversation={conversation} />
      ) : view.panel === "files" ? (
        <FilesPanel conversation={conversation} />
      ) : view.panel === "pins" ? (
        <PinsPanel conversation={conversation} />
      ) : room ? (
        <RoomPanel conversation={conversation} />
      ) : (
        <div class="scroller">{kind === "chat" && <Card jid={jid} />}</div>
      )}
    </aside>
  );
}

/** The user can still copy a draft that cannot be sent. */
function HeldDraft({ conversation }: { conversation: Conversation }) {
  const { text, edit } = conversation.draft;
  const typed = [edit?.text, text].filter(Boolean).join("\n");
  return hasDraft(conversation) ? (
    <span class="held-draft">
      <textarea readOnly aria-label={t("Draft:")} value={typed} />
      <button class="button small" onClick={() => discardDraft(conversation)}>
        {t("Discard")}
      </button>
    </span>
  ) : null;
}

export function ConversationView({ conversation }: { conversation: Conversation }) {
  const [isDragging, setDragging] = useState(false);
  const [text, verb, action] = obstacle(conversation) ?? [];
  const { room, kind } = conversation;
  // Not every room is joined at the start.
  useEffect(
    () =>
      void (
        room?.phase === "out" &&
        !room.condition &&
        (conversation.isListed || conversationsWithWork().has(conversation)) &&
        enter(conversation)
      ),
    [],
  );
  const drag = (event: DragEvent) => {
    if (text || !event.dataTransfer?.types.includes("Files")) return;
    event.preventDefault();
    setDragging(event.type === "dragover");
    if (event.type === "drop") addFiles(conversation, event.dataTransfer.files);
  };
  // The room announces a change of its pins as a change of its configuration.
  useEffect(() => void (room?.isLocal && room.info && quietly(loadPins(room))), [room?.info]);
  const hasPanel =
    view.panel &&
    { search: true, files: true, pins: room?.isLocal, details: room ?? kind === "chat" }[
      view.panel
    ];
  return (
    <>
      <main
        id="conversation"
        class={hasPanel ? "has-panel" : ""}
        data-jid={conversation.jid}
        onDragOver={drag}
        onDragLeave={drag}
        onDrop={drag}
      >
        <Heading conversation={conversation} />
        <Messages conversation={conversation} mayWrite={!text} />
        {text ? (
          <p class="obstacle" role="status">
            {text}
            {verb && (
              <button class="button small" onClick={action}>
                {verb}
              </button>
            )}
            <HeldDraft conversation={conversation} />
          </p>
        ) : (
          <Composer conversation={conversation} />
        )}
        {isDragging && (
          <p class="drop">
            <Paperclip />
            {t("Drop files to attach them")}
          </p>
        )}
      </main>
      {hasPanel && <Panel conversation={conversation} />}
    </>
  );
}
