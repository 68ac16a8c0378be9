// SPDX-License-Identifier: Apache-2.0
// The scrolling list of messages. It reads more of the archive near either end, and keeps its place meanwhile.
import { ArrowDown } from "lucide-preact";
import { useEffect, useLayoutEffect, useMemo, useRef } from "preact/hooks";
import { locale, t } from "../i18n";
import type { Message } from "../model/fold";
import { dayHeading, daysBetween } from "../model/format";
import { indexOf, isContent, ME } from "../model/item";
import { ownKeywords } from "../state/alerts";
import { stream } from "../state/client";
import type { Conversation } from "../state/conversation";
import { uploads } from "../state/files";
import { peopleVersion } from "../state/people";
import { rosterVersion } from "../state/roster";
import { changed } from "../state/store";
import { showNewest, view } from "../state/view";
import { ConversationAvatar } from "./avatar";
import { UploadCard } from "./file";
import { type Begin, keyOf, MessageRow, TopicRow } from "./message";
import { Loading, moveFocus, Problem } from "./widgets";

const EDGE_PIXELS = 500; // from an end, where the next page is read
const BOTTOM_PIXELS = 40;
const GROUP_MS = 5 * 60_000; // messages of one author that share a heading

function firstUnread({ unreadAtOpen, timeline }: Conversation): Message | undefined {
  if (!unreadAtOpen) return undefined;
  const end = indexOf(unreadAtOpen.newestId) ?? Infinity;
  return timeline.messages
    .filter((one) => one.author !== ME && isContent(one) && (indexOf(one.stanzaId) ?? 0) <= end)
    .slice(-unreadAtOpen.count)[0];
}

/** "Read" or "Delivered", below the user's last message. */
function progressOf({ seen, room }: Conversation, last: Message | undefined): string {
  if (room || last?.author !== ME || last.delivery || last.kind !== "text") return "";
  return seen.displayed === last.id
    ? t("Read")
    : seen.received === last.id
      ? t("Delivered")
      : "";
}

function rowsOf(conversation: Conversation, begin: Begin | undefined) {
  const { messages } = conversation.timeline;
  const unread = firstUnread(conversation);
  return messages.map((message, index) => {
    const former = messages[index - 1];
    const isNewDay = !former || daysBetween(former.time, message.time) !== 0;
    const isContinued =
      !isNewDay &&
      message !== unread &&
      !message.reply &&
      former.author === message.author &&
      former.kind !== "subject" &&
      message.time - former.time < GROUP_MS;
    const divider = [
      isNewDay && dayHeading(message.time, Date.now(), locale()),
      message === unread && t("New messages"),
    ]
      .filter(Boolean)
      .join(" · ");
    return (
      // Not a Fragment: Preact fails to move one whose first child is replaced.
      <div key={keyOf(message)}>
        {divider && <p class={message === unread ? "divider new" : "divider"}>{divider}</p>}
        {message.kind === "subject" ? (
          <TopicRow message={message} />
        ) : (
          <MessageRow
            conversation={conversation}
            message={message}
            isContinued={isContinued}
            begin={begin}
          />
        )}
      </div>
    );
  });
}

function useScrolling(conversation: Conversation) {
  const scroller = useRef<HTMLDivElement>(null);
  /** A message on the screen, and its distance from the top. */
  const anchor = useRef<{ element: HTMLElement; offset: number }>();
  const done = useRef({
    target: "",
    hasUnread: false,
    scrollRequests: view.scrollRequests,
    top: -1,
  }).current;
  const { timeline } = conversation;
  const measure = () => {
    const { scrollTop, scrollHeight, clientHeight } = scroller.current!;
    if (clientHeight === 0) return; // a panel covers it
    const below = scrollHeight - scrollTop - clientHeight;
    const element = [...scroller.current!.querySelectorAll("article")].find(
      ({ offsetTop }) => offsetTop >= scrollTop,
    );
    const isAtBottom =
      below < BOTTOM_PIXELS &&
      !timeline.hasNewer &&
      (!conversation.target || done.target === conversation.target);
    anchor.current = element && { element, offset: element.offsetTop - scrollTop };
    done.top = scrollTop;
    if (view.isAtBottom !== isAtBottom) changed();
    view.isAtBottom = isAtBottom;
    if (!conversation.isCurrent) return;
    if (timeline.hasOlder && scrollTop < EDGE_PIXELS) conversation.loadMore(true);
    else if (timeline.hasNewer && below < EDGE_PIXELS) conversation.loadMore(false);
  };
  const restore = () => {
    const list = scroller.current!;
    const target =
      conversation.target !== done.target && list.querySelector<HTMLElement>(".is-target");
    const unread =
      !done.hasUnread && timeline.isLoaded && list.querySelector<HTMLElement>(".divider.new");
    if (done.scrollRequests !== view.scrollRequests) view.isAtBottom = true;
    else if (
      done.top >= 0 &&
      list.scrollTop < done.top - 1 &&
      list.scrollHeight - list.scrollTop - list.clientHeight > 1
    )
      measure(); // the user has just scrolled up
    if (target) list.scrollTop = target.offsetTop - list.clientHeight / 3;
    else if (unread) list.scrollTop = unread.offsetTop - 60;
    else if (view.isAtBottom) list.scrollTop = list.scrollHeight;
    else if (anchor.current?.element.isConnected && list.scrollTop === done.top)
      list.scrollTop = anchor.current.element.offsetTop - anchor.current.offset;
    if (target || !conversation.target) done.target = conversation.target ?? "";
    if (!timeline.hasNewer) done.scrollRequests = view.scrollRequests;
    done.hasUnread ||= Boolean(unread) || (conversation.isCurrent && !conversation.isLoading);
    measure();
  };
  useEffect(() => {
    const observer = new ResizeObserver(restore);
    for (const element of [scroller.current!, scroller.current!.firstElementChild!])
      observer.observe(element);
    return () => observer.disconnect();
  }, []);
  return {
    scroller,
    restore,
    onScroll: () => scroller.current!.scrollTop !== done.top && measure(),
  };
}

function Beginning({ conversation }: { conversation: Conversation }) {
  const { room, title, kind } = conversation;
  const text = room
    ? room.info?.description || t("This is the beginning of the room.")
    : kind === "announcement"
      ? t("Messages from your administrators and their systems.")
      : t("This is the beginning of your conversation.");
  return (
    <div class="beginning">
      <ConversationAvatar conversation={conversation} size="huge" />
      <strong>{title}</strong>
      <p>{text}</p>
    </div>
  );
}

export function Messages({
  conversation,
  begin,
}: {
  conversation: Conversation;
  begin?: Begin;
}) {
  const { timeline, room, problem, counter } = conversation;
  const { scroller, restore, onScroll } = useScrolling(conversation);
  const rows = useMemo(
    () => rowsOf(conversation, begin),
    [
      timeline.messages,
      peopleVersion,
      rosterVersion,
      locale(),
      conversation.target,
      conversation.unreadAtOpen,
      !begin,
      room?.self?.role,
      ownKeywords(conversation).join(),
      stream.socket.server,
      new Date().getDate(),
    ],
  );
  useLayoutEffect(restore, [
    rows,
    view.scrollRequests,
    conversation.isLoading,
    conversation.isCurrent,
  ]);
  const progress = progressOf(conversation, timeline.messages.at(-1));
  const { unread } = counter.summary;
  const onKeyDown = (event: KeyboardEvent) =>
    event.key === "Escape"
      ? document.querySelector<HTMLElement>("#composer")?.focus()
      : moveFocus(event, "article");
  const reload = () => {
    conversation.markStale();
    showNewest(conversation);
  };
  return (
    <div class="messages-frame">
      <div
        ref={scroller}
        id="messages"
        role="region"
        aria-label={t("Messages")}
        tabIndex={0}
        onScroll={onScroll}
        onKeyDown={onKeyDown}
        data-current={
          conversation.isCurrent && !conversation.isLoading && (!room || room.phase === "in")
        }
      >
        <div>
          {timeline.isLoaded && !timeline.hasOlder ? (
            <Beginning conversation={conversation} />
          ) : (
            !problem && <Loading />
          )}
          <div>{rows}</div>
          {timeline.hasNewer && <Loading />}
          {progress && <p class="progress">{progress}</p>}
          {[...uploads]
            .filter((upload) => upload.conversation === conversation)
            .map((upload) => (
              <UploadCard upload={upload} />
            ))}
          <Problem text={problem && `${t("The messages could not be loaded.")} ${problem}`}>
            <button class="link" onClick={reload}>
              {t("Try again")}
            </button>
          </Problem>
          <Problem text={room?.condition === "wait" ? room.problem : ""} />
        </div>
      </div>
      {!view.isAtBottom && timeline.isLoaded && (
        <button
          class={`to-newest ${unread > 0 ? "primary" : ""}`}
          onClick={() => {
            view.focusRequests++;
            showNewest(conversation);
          }}
        >
          <ArrowDown />
          {unread > 0 ? t("New messages: {0}", unread) : t("Newest messages")}
        </button>
      )}
    </div>
  );
}
