// SPDX-License-Identifier: Apache-2.0
// One message, with its reactions and actions.
import {
  CircleAlert,
  Clock,
  Contact,
  Copy,
  Ellipsis,
  Flag,
  Forward,
  MessageSquareDot,
  MessageSquareText,
  Pencil,
  Pin,
  Reply,
  SmilePlus,
  Trash2,
} from "lucide-preact";
import { useState } from "preact/hooks";
import { locale, t } from "../i18n";
import { type Message, referenceOf, tally } from "../model/fold";
import { clockTime, fullTime, withoutMark } from "../model/format";
import { type Item, ME } from "../model/item";
import { isGuestAddress, localOf } from "../model/jid";
import { findKeywords, findNames } from "../model/mentions";
import { summarize } from "../state/alerts";
import { me, report } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import { beginWriting } from "../state/drafts";
import { acceptInvitation } from "../state/membership";
import { ownGroups, ownNames } from "../state/mentions";
import { discard, isInOutbox, retry, sendRetraction, toggleReaction } from "../state/outbox";
import { hasProfile } from "../state/people";
import { hasFiles, takePost } from "../state/posts";
import { preferences } from "../state/preferences";
import { reportMessage } from "../state/reporting";
import { moderate } from "../state/room_admin";
import { changedNow, toast } from "../state/store";
import { openConversation } from "../state/view";
import { Avatar, RoomAvatar } from "./avatar";
import { Body } from "./body";
import { CallLine } from "./call";
import { showCard } from "./card";
import { collectionItems } from "./collections";
import { markUnread } from "./conversation";
import { QUICK_EMOJIS, showEmojis } from "./emoji";
import { FileCard } from "./file";
import { showForward } from "./forward";
import { confirm, confirmDiscard, showMenu } from "./layers";
import { copyLinkItem, copyText } from "./links";
import { IconButton } from "./widgets";

interface Props {
  conversation: Conversation;
  message: Message;
  mayWrite: boolean;
}

/** It stays the same when the archive confirms an own message. */
export function keyOf({ author, originId = "", stanzaId, id, time }: Item): string {
  return author === ME && originId.length > 8 ? originId : (stanzaId ?? `${id} ${time}`);
}

export function canEdit(message: Message): boolean {
  const { author, kind, file, id, delivery, isOfFormerOccupant } = message;
  return (
    author === ME && kind === "text" && !file && id !== "" && !delivery && !isOfFormerOccupant
  );
}

/** Before an action that ends the current edit. */
export function askIfEdited({ draft: { edit } }: Conversation, action: () => void): void {
  if (!edit || edit.text === edit.message.body) action();
  else confirmDiscard(t("Edit the message"), action);
}

function askAndBegin(
  conversation: Conversation,
  mode: "reply" | "edit",
  message: Message,
): void {
  askIfEdited(conversation, () => beginWriting(conversation, mode, message));
}

/** An own message is retracted, and another's moderated. */
export function askAndDelete(conversation: Conversation, message: Item): void {
  const isOwn = message.author === ME;
  const remove = async (reason: string) => {
    for (const one of await takePost(conversation, message)) {
      if (!isOwn) await moderate(conversation.room!, one.stanzaId!, reason);
      else if (one.delivery && conversation.room)
        discard(one.id); // it has no stanza ID yet
      else sendRetraction(conversation, one);
    }
    const { draft } = conversation;
    if (isOwn && draft.edit?.message.id === message.id) draft.edit = undefined;
  };
  const text = hasFiles(message)
    ? t("It is deleted for everybody, with the files that were sent with it.")
    : t("It is deleted for everybody.");
  confirm(t("Delete the message"), text, t("Delete"), remove, !isOwn);
}

function askAndReport(conversation: Conversation, stanzaId: string): void {
  const send = async (comment: string) => {
    await reportMessage(conversation, stanzaId, comment);
    toast(t("The message was reported."));
  };
  const text = t(
    "A compliance officer will see it and the messages around it. The sender is not told.",
  );
  confirm(t("Report the message"), text, t("Report"), send, true);
}

function Actions({ conversation, message, mayWrite }: Props) {
  const { room } = conversation;
  const { jid, body, file, author, stanzaId } = message;
  const canRefer = mayWrite && referenceOf(message, room !== undefined) !== undefined;
  const react = (emoji: string) => toggleReaction(conversation, message, emoji);
  const mayRemove =
    author === ME ? canRefer : room?.self?.role === "moderator" && stanzaId !== undefined;
  const more = (anchor: HTMLElement) =>
    showMenu(anchor, t("Message"), [
      { label: t("Copy"), icon: Copy, action: () => copyText(body || (file?.url ?? "")) },
      { label: t("Forward"), icon: Forward, action: () => showForward(conversation, message) },
      stanzaId !== undefined &&
        room?.isLocal !== false && {
          label: t("Mark as unread"),
          icon: MessageSquareDot,
          action: () => markUnread(conversation, stanzaId),
        },
      ...(stanzaId ? collectionItems(conversation, stanzaId, mayWrite) : []),
      hasProfile(jid) && {
        label: t("Show the profile"),
        icon: Contact,
        action: () => showCard(jid),
      },
      stanzaId !== undefined && copyLinkItem(conversation, stanzaId),
      "-",
      author !== ME &&
        stanzaId !== undefined &&
        room?.isLocal !== false && {
          label: t("Report"),
          icon: Flag,
          action: () => askAndReport(conversation, stanzaId),
        },
      mayRemove && {
        label: t("Delete"),
        icon: Trash2,
        isDanger: true,
        action: () => askAndDelete(conversation, message),
      },
    ]);
  return (
    <div class="actions" role="group" aria-label={t("Message")}>
      {canRefer && (
        <>
          {QUICK_EMOJIS.slice(0, 3).map((emoji) => (
            <button
              class="icon-button emoji"
              title={t("React with {0}", emoji)}
              onClick={() => react(emoji)}
            >
              {emoji}
            </button>
          ))}
          <IconButton
            icon={SmilePlus}
            label={t("Add a reaction")}
            onClick={(anchor) => showEmojis(anchor, react)}
          />
          <IconButton
            icon={Reply}
            label={t("Reply")}
            onClick={() => askAndBegin(conversation, "reply", message)}
          />
        </>
      )}
      {mayWrite && canEdit(message) && (
        <IconButton
          icon={Pencil}
          label={t("Edit")}
          onClick={() => askAndBegin(conversation, "edit", message)}
        />
      )}
      <IconButton icon={Ellipsis} label={t("More")} hasMenu onClick={more} />
    </div>
  );
}

function Reactions({ conversation, message, mayWrite }: Props) {
  const all = tally(message);
  return all.length === 0 ? null : (
    <div class="reactions">
      {all.map(([emoji, items]) => (
        <button
          key={emoji}
          aria-pressed={items.some(({ author }) => author === ME)}
          title={items.map(authorName).join(", ")}
          disabled={!mayWrite}
          onClick={() => toggleReaction(conversation, message, emoji)}
        >
          <span class="emoji">{emoji}</span> {items.length}
        </button>
      ))}
    </div>
  );
}

function Quote({ conversation, message }: Props) {
  const { reply, repliesTo } = message;
  const jump = () => {
    const id = repliesTo?.stanzaId;
    if (id && !conversation.timeline.has(id))
      return void openConversation(conversation, repliesTo);
    conversation.target = id;
    changedNow();
  };
  if (repliesTo)
    return (
      <button class="quote" onClick={jump}>
        <strong>{authorName(repliesTo)}</strong> {summarize(repliesTo)}
      </button>
    );
  if (!reply) return null;
  const texts = {
    copy: reply.quote,
    unknown: "…",
    gone: t("This message is no longer available."),
  };
  const text = texts[conversation.quoteOf(message)];
  return text ? <p class="quote">{text}</p> : null;
}

function Delivery({ message }: { message: Message }) {
  const { id, delivery, problem, stanzaId } = message.pendingChange ?? message;
  if (delivery !== "failed")
    return delivery ? (
      <p class="delivery waiting">
        <Clock />
        {t("Not sent yet")}
      </p>
    ) : null;
  return (
    <p class="delivery failed" role="alert">
      <CircleAlert />
      <span>
        {message.pendingChange ? t("The change was not sent.") : t("Not sent.")} {problem}
      </span>
      {isInOutbox(id) && (
        <button class="link" onClick={() => retry(id)}>
          {t("Try again")}
        </button>
      )}
      {!stanzaId && (
        <button class="link" onClick={() => discard(id)}>
          {t("Discard")}
        </button>
      )}
    </p>
  );
}

function Content({ message, keywords }: { message: Message; keywords: string[] }) {
  const { kind, body, file, target = "", mentions = [], isEdited } = message;
  if (kind === "invitation") {
    return (
      <div class="file">
        <RoomAvatar jid={target} />
        <span class="lines">
          <strong>{localOf(target)}</strong>
          <small>{body || summarize(message)}</small>
        </span>
        <button class="button small" onClick={() => report(acceptInvitation(target))}>
          {t("Join")}
        </button>
      </div>
    );
  }
  if (kind === "call") return <CallLine message={message} />;
  if (kind !== "text") return <p class="notice">{summarize(message)}</p>;
  return (
    <>
      {message.subject && (
        <p class="subject" dir="auto">
          {message.subject}
        </p>
      )}
      {body && (
        <div class="body">
          <Body
            isUnstyled={message.isUnstyled}
            text={body.replace(/^\/me (?=.)/, () => `${authorName(message)} `)}
            mentions={[
              ...keywords.map((text) => ({ jid: me, text })),
              ...mentions.map(({ jid, text }) => ({
                jid: keywords.includes(text.slice(1)) && jid.includes("/") ? me : jid,
                text,
              })),
            ]}
          />
          {isEdited && <small class="edited">{t("(edited)")}</small>}
        </div>
      )}
      {file && <FileCard file={file} />}
    </>
  );
}

export function TopicRow({ message }: { message: Message }) {
  const { body, time } = message;
  return (
    <p class="event">
      <MessageSquareText />
      <span>
        {body ? t("The topic is now: {0}", body) : t("The topic was removed.")}{" "}
        <small>
          {[authorName(message), clockTime(time, locale())].filter(Boolean).join(" · ")}
        </small>
      </span>
    </p>
  );
}

function Author({
  conversation: { room },
  message: { jid, nick = "" },
  name,
}: Props & { name: string }) {
  if (jid ? isGuestAddress(jid) : room?.occupants.get(nick)?.isGuest)
    return (
      <>
        <span class="author">{withoutMark(name)}</span>
        <span class="tag">{t("Guest")}</span>
      </>
    );
  return hasProfile(jid) ? (
    <button class="author" tabIndex={-1} onClick={() => showCard(jid)}>
      {name}
    </button>
  ) : (
    <span class="author">{name}</span>
  );
}

export function MessageRow({ isContinued, ...props }: Props & { isContinued: boolean }) {
  const { conversation, message } = props;
  const { jid, time, author, kind, delivery, stanzaId, isMention } = message;
  const [isHovered, setHovered] = useState(false);
  const [isFocused, setFocused] = useState(false);
  const name = authorName(message) || conversation.title;
  const { room } = conversation;
  const names =
    room && isMention ? [...ownNames(room), ...ownGroups().map((one) => `@${one}`)] : [];
  const keywords =
    author === ME || !room
      ? []
      : [
          ...findKeywords(message.body, preferences.keywords),
          ...findNames(message.body, names),
        ];
  const looks = [
    isContinued && "is-continued",
    isMention && "is-mention",
    delivery && "is-unsent",
    stanzaId && stanzaId === conversation.target && "is-target",
  ];
  const stamp = (
    <time dateTime={new Date(time).toISOString()} title={fullTime(time, locale())}>
      {clockTime(time, locale())}
    </time>
  );
  // The actions stay while their menu is open, so that the focus can return.
  const leave = ({ currentTarget, relatedTarget }: FocusEvent) =>
    (currentTarget as Node).contains(relatedTarget as Node) ||
    document.querySelector("dialog[open]") ||
    setFocused(false);
  return (
    <article
      class={looks.filter(Boolean).join(" ")}
      tabIndex={-1}
      onMouseEnter={() => setHovered(true)}
      onMouseLeave={() => setHovered(false)}
      onFocusIn={() => setFocused(true)}
      onFocusOut={leave}
    >
      {isContinued ? stamp : <Avatar jid={jid} name={name} />}
      <div class="content">
        {isContinued ? (
          <span class="unseen">{name}</span>
        ) : (
          <div class="byline">
            <Author {...props} name={name} />
            {stamp}
          </div>
        )}
        {stanzaId && room?.pins.includes(stanzaId) && (
          <p class="pinned">
            <Pin />
            {t("Pinned")}
          </p>
        )}
        <Quote {...props} />
        <Content message={message} keywords={keywords} />
        <Reactions {...props} />
        <Delivery message={message} />
      </div>
      {(isHovered || isFocused) && kind === "text" && !delivery && <Actions {...props} />}
    </article>
  );
}
