// SPDX-License-Identifier: Apache-2.0
// The message field, with mentions, attachments, replies and edits.
import { Paperclip, Pencil, Reply, SendHorizontal, Smile, X } from "lucide-preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { t } from "../i18n";
import type { Message } from "../model/fold";
import { matches, type Named, typedMention } from "../model/mentions";
import { summarize } from "../state/alerts";
import { me, quietly } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import { sendFiles } from "../state/files";
import { lengthProblem, sendText, sendTyping } from "../state/outbox";
import { nameOf, person } from "../state/people";
import { loadMembers } from "../state/room_admin";
import { changedNow, toast } from "../state/store";
import { showNewest, view } from "../state/view";
import { Avatar } from "./avatar";
import { showEmojis } from "./emoji";
import { DraftFile } from "./file";
import { canEdit } from "./message";
import { IconButton, isComposing, Problem, useOptions } from "./widgets";

const FILES_MAX = 10;
const MENTIONS_SHOWN = 6;
const PAUSE_MS = 6000; // then the user no longer counts as typing

export interface Context {
  mode: "reply" | "edit";
  message: Message;
}

interface Props {
  conversation: Conversation;
  context?: Context;
  setContext: (context?: Context) => void;
}

/** They are sent with the next message. */
export function addFiles({ draft }: Conversation, files: Iterable<File>): void {
  const all = [...draft.files, ...files];
  if (all.length > FILES_MAX) toast(t("You can send {0} files at a time.", FILES_MAX), true);
  draft.files = all.slice(0, FILES_MAX);
  view.focusRequests++;
  changedNow();
}

/** Occupants, and members who are absent. Without a real address, the reference names the occupant. */
function mentionable({ room }: Conversation): Named[] {
  if (!room) return [];
  if (!room.info?.features.has("muc_nonanonymous"))
    // a moderator sees addresses that the others must not
    return [...room.occupants.values()]
      .filter(({ nick }) => nick !== room.nick)
      .map(({ nick }) => ({ jid: `${room.jid}/${nick}`, name: nick }));
  const present = [...room.occupants.values()].map(
    (one) => [one.jid ?? `${room.jid}/${one.nick}`, authorName(one)] as const,
  );
  const absent = [...room.members]
    .filter(([jid, affiliation]) => affiliation !== "outcast" && jid.includes("@"))
    .map(([jid]) => [jid, nameOf(jid)] as const);
  return [...new Map([...present, ...absent])]
    .filter(([jid]) => jid !== me)
    .map(([jid, name]) => ({ jid, name }));
}

/** Returns the function that reports a key (true) or a sent message (false). */
function useTyping(conversation: Conversation): (isTyping: boolean) => void {
  const state = useRef({ timer: 0, sentAt: 0 }).current;
  const pause = () => {
    clearTimeout(state.timer);
    if (state.sentAt) sendTyping(conversation, false);
    state.sentAt = 0;
  };
  useEffect(() => pause, []);
  return (isTyping) => {
    clearTimeout(state.timer);
    if (!isTyping) return void (state.sentAt = 0);
    state.timer = window.setTimeout(pause, PAUSE_MS);
    if (Date.now() - state.sentAt < 4 * PAUSE_MS) return;
    state.sentAt = Date.now();
    sendTyping(conversation, true);
  };
}

/** The field is uncontrolled, so that a rendering never disturbs an input method. */
function useField({ conversation, context }: Props) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [, update] = useState({});
  const edited = context?.mode === "edit" ? context.message : undefined;
  const changed = () => {
    const element = field.current!;
    if (!edited) conversation.draft.text = element.value;
    element.style.height = "auto";
    element.style.height = `${element.scrollHeight}px`;
    update({});
  };
  const insert = (text: string, back = 0) => {
    const element = field.current!;
    element.focus();
    element.setRangeText(text, element.selectionStart - back, element.selectionEnd, "end");
    changed();
  };
  useLayoutEffect(() => {
    field.current!.value = edited ? edited.body : conversation.draft.text;
    changed();
  }, [edited]);
  useLayoutEffect(() => {
    // On a touch screen the keyboard would cover the messages.
    if (context ?? !matchMedia("(pointer: coarse)").matches) field.current!.focus();
  }, [view.focusRequests]);
  return { field, edited, changed, insert, update: () => update({}) };
}

function ContextLine({
  context: { mode, message },
  cancel,
}: {
  context: Context;
  cancel: () => void;
}) {
  return (
    <div class="context">
      {mode === "edit" ? <Pencil /> : <Reply />}
      <span>
        <strong>
          {mode === "edit" ? t("Edit the message") : t("Reply to {0}", authorName(message))}
        </strong>{" "}
        {summarize(message)}
      </span>
      <IconButton icon={X} label={t("Cancel")} onClick={cancel} />
    </div>
  );
}

function Typing({ conversation: { typing } }: { conversation: Conversation }) {
  const names = [...typing.values()].map(({ item }) => authorName(item));
  return (
    <p class="typing">
      {names.length > 1
        ? t("Several people are typing…")
        : names[0] && t("{0} is typing…", names[0])}
    </p>
  );
}

function useMentions(
  conversation: Conversation,
  field: HTMLTextAreaElement | null,
  insert: (text: string, back: number) => void,
) {
  const [dismissed, dismiss] = useState<string>();
  const { room } = conversation;
  const typed =
    room && field && field.value !== dismissed
      ? typedMention(field.value, field.selectionStart)
      : undefined;
  const offered =
    typed === undefined
      ? []
      : mentionable(conversation)
          .filter(({ name }) => matches(name, typed))
          .slice(0, MENTIONS_SHOWN);
  const { active, option, onKeyDown } = useOptions(typed ?? "", offered.length, (index) => {
    conversation.draft.mentioned.unshift(offered[index]!);
    insert(`${offered[index]!.name} `, typed!.length);
  });
  useEffect(
    () => void (typed !== undefined && quietly(loadMembers(room!))),
    [typed === undefined],
  );
  const isOpen = offered.length > 0;
  return {
    attributes: isOpen
      ? { "aria-controls": "mentions", "aria-activedescendant": `mentions-${active}` }
      : {},
    /** Returns whether it has handled the key. */
    onKeyDown(event: KeyboardEvent): boolean {
      if (!isOpen || !["Escape", "Tab"].includes(event.key)) return onKeyDown(event);
      event.preventDefault();
      if (event.key === "Tab") option("", active).onClick();
      else dismiss(field!.value);
      return true;
    },
    list: isOpen && (
      <div id="mentions" class="options" role="listbox" aria-label={t("People")}>
        {offered.map(({ jid, name }, index) => (
          <div key={jid} class="row" {...option("mentions", index)}>
            <Avatar jid={jid.includes("/") ? undefined : jid} name={name} size="small" />
            {name}
            <small>{!jid.includes("/") && person(jid).department}</small>
          </div>
        ))}
      </div>
    ),
  };
}

/** Shown while the text exceeds the limit. */
function TooLong({
  conversation,
  text,
  clear,
}: {
  conversation: Conversation;
  text: string;
  clear?: () => void;
}) {
  const attach = () => {
    const file = new File([text], "message.txt", { type: "text/plain" });
    addFiles(conversation, [file]);
    if (conversation.draft.files.includes(file)) clear!();
  };
  return (
    <Problem text={lengthProblem(text)}>
      {clear && (
        <button class="link" onClick={attach}>
          {t("Attach it as a file")}
        </button>
      )}
    </Problem>
  );
}

export function Composer(props: Props) {
  const { conversation, context, setContext } = props;
  const { draft, title, room } = conversation;
  const label = room ? t("Message in {0}", title) : t("Message to {0}", title);
  const { field, edited, changed, insert, update } = useField(props);
  const mentions = useMentions(conversation, field.current, insert);
  const typing = useTyping(conversation);
  const chooser = useRef<HTMLInputElement>(null);
  const clear = () => {
    field.current!.value = "";
    changed();
  };
  const submit = () => {
    if (lengthProblem(field.current!.value)) return;
    const text = field.current!.value.replace(/^\s*\n/, "").trimEnd();
    const people = text.includes("@")
      ? [...draft.mentioned.splice(0), ...mentionable(conversation)]
      : [];
    if (text && text !== edited?.body)
      sendText(conversation, text, {
        people,
        corrects: edited,
        replyTo: edited ? undefined : context?.message,
      });
    typing(false);
    setContext();
    if (edited) return;
    void sendFiles(conversation, draft.files.splice(0));
    clear();
    showNewest(conversation);
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (isComposing(event) || event.altKey || mentions.onKeyDown(event)) return;
    const last =
      event.key === "ArrowUp" &&
      !field.current!.value &&
      conversation.timeline.messages.findLast(canEdit);
    if (event.key === "Enter" && !event.shiftKey) submit();
    else if (event.key === "Escape") setContext();
    else if (last) setContext({ mode: "edit", message: last });
    else return;
    event.preventDefault();
  };
  const paste = (event: ClipboardEvent) => {
    const { files, types } = event.clipboardData!;
    // Office programs offer their text as a picture too.
    if (files.length === 0 || (types.includes("text/plain") && types.includes("text/html")))
      return;
    event.preventDefault();
    addFiles(conversation, files);
  };
  const remove = (file: File) => {
    draft.files = draft.files.filter((one) => one !== file);
    field.current!.focus();
    update();
  };
  const isEmpty = !field.current?.value.trim() && draft.files.length === 0;
  return (
    <div class="composer-frame">
      {mentions.list}
      <div class="composer">
        {context && (
          <ContextLine
            context={context}
            cancel={() => {
              setContext();
              field.current!.focus();
            }}
          />
        )}
        {draft.files.length > 0 && (
          <ul class="drafts" aria-label={t("Files to send")}>
            {draft.files.map((file) => (
              <DraftFile file={file} remove={() => remove(file)} />
            ))}
          </ul>
        )}
        <TooLong
          conversation={conversation}
          text={field.current?.value ?? ""}
          clear={edited ? undefined : clear}
        />
        <div class="entry">
          <textarea
            ref={field}
            id="composer"
            rows={1}
            dir="auto"
            enterkeyhint="send"
            aria-label={label}
            placeholder={label}
            {...mentions.attributes}
            onInput={() => {
              changed();
              if (!edited) typing(true);
            }}
            onKeyDown={onKeyDown}
            onPaste={paste}
            onClick={update}
          />
          <input
            ref={chooser}
            type="file"
            multiple
            hidden
            onChange={({ currentTarget: input }) => {
              addFiles(conversation, input.files!);
              input.value = "";
            }}
          />
          <IconButton
            icon={Paperclip}
            label={t("Attach files")}
            onClick={() => chooser.current!.click()}
          />
          <IconButton
            icon={Smile}
            label={t("Emoji")}
            onClick={(anchor) => showEmojis(anchor, insert)}
          />
          <IconButton
            icon={SendHorizontal}
            label={t("Send")}
            look={isEmpty ? "" : "primary"}
            onClick={() => {
              submit();
              field.current!.focus();
            }}
          />
        </div>
      </div>
      <Typing conversation={conversation} />
    </div>
  );
}
