// SPDX-License-Identifier: Apache-2.0
// The message field, with mentions, attachments, replies and edits.
import { Paperclip, Pencil, Reply, SendHorizontal, Smile, Type, X } from "lucide-preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { site } from "../connection/site";
import { locale, t } from "../i18n";
import {
  applyStyle,
  asBlock,
  cleanText,
  continueList,
  type Edit,
  type Style,
} from "../model/editing";
import { fullTime } from "../model/format";
import { moveChosen } from "../model/mentions";
import { writeTable } from "../model/table";
import { summarize } from "../state/alerts";
import { newId } from "../state/client";
import { authorName, type Conversation } from "../state/conversation";
import { beginWriting, reviseReply, saveDrafts } from "../state/drafts";
import { sendFiles } from "../state/files";
import { guest } from "../state/guest";
import { lengthProblem, sendText, sendTyping } from "../state/outbox";
import { preferences, setPreferences } from "../state/preferences";
import { changedNow, toast } from "../state/store";
import { showNewest, view } from "../state/view";
import { mentionable, useCompletion } from "./completion";
import { showEmojis } from "./emoji";
import { DraftFile } from "./file";
import { Formatting, STYLE_KEYS } from "./formatting";
import { askAndDelete, askIfEdited, canEdit } from "./message";
import { IconButton, isComposing, Problem } from "./widgets";

const FILES_MAX = 10;
const PAUSE_MS = 6000; // then the user no longer counts as typing

const isTouchScreen = () => matchMedia("(pointer: coarse)").matches;

/** They are sent with the next message. */
export function addFiles({ draft }: Conversation, files: Iterable<File>): void {
  if (!site.hasUploads) return toast(t("An administrator has turned files off."), true);
  const all = [...draft.files, ...files];
  if (all.length > FILES_MAX) toast(t("You can send {0} files at a time.", FILES_MAX), true);
  draft.files = all.slice(0, FILES_MAX);
  draft.lostFiles = draft.lostFiles.filter(
    (lost) => !draft.files.some(({ name }) => name === lost),
  );
  view.focusRequests++;
  changedNow();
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
function useField({ draft }: Conversation) {
  const field = useRef<HTMLTextAreaElement>(null);
  const [, update] = useState({});
  const changed = () => {
    const element = field.current!;
    const writing = draft.edit ?? draft;
    const { value, selectionEnd } = element;
    writing.mentioned = moveChosen(writing.mentioned, writing.text, value, selectionEnd);
    writing.text = value;
    element.style.height = "auto";
    element.style.height = `${element.scrollHeight}px`;
    saveDrafts();
    update({});
  };
  const edit = ({ start, end, text, caret }: Edit) => {
    const element = field.current!;
    element.focus();
    element.setSelectionRange(start, end);
    // Only this way can the user undo it.
    if (!text || !document.execCommand("insertText", false, text)) element.setRangeText(text);
    element.setSelectionRange(start + (caret ?? 0), start + (caret ?? text.length));
    changed();
  };
  const insert = (text: string, back = 0) => {
    const { selectionStart, selectionEnd } = field.current!;
    edit({ start: selectionStart - back, end: selectionEnd, text, caret: text.length });
  };
  const format = (style: Style) => {
    const { value, selectionStart, selectionEnd } = field.current!;
    edit(applyStyle(value, selectionStart, selectionEnd, style));
  };
  useLayoutEffect(() => {
    field.current!.value = (draft.edit ?? draft).text;
    changed();
  }, [draft.edit]);
  useLayoutEffect(() => {
    // On a touch screen the keyboard would cover the messages.
    if (draft.edit ?? draft.replyTo ?? !isTouchScreen()) field.current!.focus();
  }, [view.focusRequests]);
  return { field, changed, edit, insert, format, update: () => update({}) };
}

/** Ends the edit, or else the reply. */
function endContext({ draft }: Conversation): void {
  draft[draft.edit ? "edit" : "replyTo"] = undefined;
  changedNow();
}

function cancelContext(conversation: Conversation): void {
  askIfEdited(conversation, () => endContext(conversation));
}

/** What belongs to the draft besides its text. */
function Additions({ conversation }: { conversation: Conversation }) {
  const { draft } = conversation;
  reviseReply(conversation);
  const { edit, replyTo, files, lostFiles } = draft;
  const message = edit?.message ?? replyTo;
  const change = (action: () => unknown) => () => {
    action();
    view.focusRequests++;
    changedNow();
  };
  return (
    <>
      {message && (
        <div class="context">
          {edit ? <Pencil /> : <Reply />}
          <span>
            <strong>
              {edit ? t("Edit the message") : t("Reply to {0}", authorName(message))}
            </strong>{" "}
            {summarize(message)}
          </span>
          <IconButton
            icon={X}
            label={t("Cancel")}
            onClick={change(() => cancelContext(conversation))}
          />
        </div>
      )}
      {files.length > 0 && (
        <ul class="drafts" aria-label={t("Files to send")}>
          {files.map((file) => (
            <DraftFile
              file={file}
              remove={change(() => (draft.files = files.filter((one) => one !== file)))}
            />
          ))}
        </ul>
      )}
      <Problem
        text={
          lostFiles.length > 0
            ? t(
                "The page was reloaded before these files were sent. Attach them again: {0}",
                lostFiles.join(", "),
              )
            : ""
        }
      >
        <button class="link" onClick={change(() => (draft.lostFiles = []))}>
          {t("Close")}
        </button>
      </Problem>
    </>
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
      {clear && site.hasUploads && (
        <button class="link" onClick={attach}>
          {t("Attach it as a file")}
        </button>
      )}
    </Problem>
  );
}

function sendDraft(conversation: Conversation): void {
  const { draft } = conversation;
  const { edit, replyTo } = draft;
  const { text: typed, mentioned } = edit ?? draft;
  const blank = /^\s*\n/.exec(typed)?.[0].length ?? 0;
  const text = typed.slice(blank).trimEnd();
  const chosen = mentioned.map((one) => ({ ...one, at: one.at - blank }));
  const people = text.includes("@") ? mentionable(conversation) : [];
  const post = text && !edit && draft.files.length > 0 ? newId() : undefined;
  if (text && text !== edit?.message.body)
    sendText(conversation, text, { people, chosen, corrects: edit?.message, replyTo, post });
  endContext(conversation);
  if (edit) return;
  void sendFiles(conversation, draft.files.splice(0), {
    replyTo: text ? undefined : replyTo,
    post,
  });
  showNewest(conversation);
}

export function Composer({ conversation }: { conversation: Conversation }) {
  const { draft, title, room } = conversation;
  const label = room ? t("Message in {0}", title) : t("Message to {0}", title);
  const { field, changed, edit, insert, format, update } = useField(conversation);
  const completion = useCompletion(conversation, field.current, insert);
  const typing = useTyping(conversation);
  const chooser = useRef<HTMLInputElement>(null);
  const clear = () => {
    field.current!.value = "";
    changed();
  };
  const submit = () => {
    const isEdit = draft.edit !== undefined;
    if (lengthProblem(field.current!.value)) return;
    if (draft.edit && !draft.edit.text.trim())
      return askAndDelete(conversation, draft.edit.message);
    sendDraft(conversation);
    typing(false);
    if (!isEdit) clear();
  };
  const onKeyDown = (event: KeyboardEvent) => {
    if (isComposing(event) || event.altKey || completion.onKeyDown(event)) return;
    const { key, shiftKey } = event;
    const { value, selectionStart } = field.current!;
    const isCommand = event.ctrlKey || event.metaKey;
    const style = isCommand && !shiftKey && STYLE_KEYS[event.code];
    const last =
      key === "ArrowUp" && !value && conversation.timeline.messages.findLast(canEdit);
    const item = key === "Enter" && continueList(value, selectionStart);
    if (key === "Enter" && (isCommand || !(shiftKey || isTouchScreen()))) submit();
    else if (item) edit(item);
    else if (style) format(style);
    else if (key === "Escape") cancelContext(conversation);
    else if (last) beginWriting(conversation, "edit", last);
    else return;
    event.preventDefault();
  };
  const paste = (event: ClipboardEvent) => {
    const data = event.clipboardData!;
    const { value, selectionStart, selectionEnd } = field.current!;
    const isInBlock = value.slice(0, selectionStart).split("```").length % 2 === 0;
    const text = data.getData("text/plain");
    const table = !isInBlock && writeTable(text.replace(/\v/g, " "));
    // Office programs offer their text as a picture too.
    const isText = data.types.includes("text/plain") && data.types.includes("text/html");
    if (table) edit(asBlock(value, selectionStart, selectionEnd, table));
    else if (data.files.length > 0 && !isText) addFiles(conversation, data.files);
    else if (cleanText(text) !== text.replace(/\r\n/g, "\n")) insert(cleanText(text));
    else return;
    event.preventDefault();
  };
  const { showsFormatting } = preferences;
  const isEmpty = !field.current?.value.trim() && draft.files.length === 0;
  return (
    <div class="composer-frame">
      {completion.list}
      {(guest ? guest.until > 0 : room?.hasGuests) && (
        <p id="guest-notice" class="warning" role="status">
          {guest
            ? t("Your guest access ends on {0}.", fullTime(guest.until, locale()))
            : t("Guests from outside the organization read this room.")}
        </p>
      )}
      <div class="composer">
        <Additions conversation={conversation} />
        <TooLong
          conversation={conversation}
          text={field.current?.value ?? ""}
          clear={draft.edit ? undefined : clear}
        />
        {showsFormatting && <Formatting apply={format} />}
        <div class="entry">
          <textarea
            ref={field}
            id="composer"
            rows={1}
            dir="auto"
            enterkeyhint={isTouchScreen() ? "enter" : "send"}
            aria-label={label}
            placeholder={label}
            {...completion.attributes}
            onInput={() => {
              changed();
              if (!draft.edit) typing(true);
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
            icon={Type}
            label={t("Formatting")}
            isPressed={showsFormatting}
            onClick={() => setPreferences({ showsFormatting: !showsFormatting })}
          />
          {site.hasUploads && (
            <IconButton
              icon={Paperclip}
              label={t("Attach files")}
              onClick={() => chooser.current!.click()}
            />
          )}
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
