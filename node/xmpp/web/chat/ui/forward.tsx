// SPDX-License-Identifier: Apache-2.0
// Forwarding a message to colleagues and rooms.
import { Refused } from "../connection/account";
import { t } from "../i18n";
import type { Message } from "../model/fold";
import { summarize } from "../state/alerts";
import { newId } from "../state/client";
import { type Conversation, conversationOf } from "../state/conversation";
import { copyOf } from "../state/files";
import { guest } from "../state/guest";
import { enter } from "../state/membership";
import { forwardedText, lengthProblem, sendText } from "../state/outbox";
import { forwardFile } from "../state/posts";
import { Field, FormDialog, show } from "./layers";
import { pickedIn, Picker } from "./picker";

export function showForward(from: Conversation, message: Message): void {
  const submit = async (comment: string, jids: string[]) => {
    const text = [comment, forwardedText(message, from)].filter(Boolean).join("\n");
    if (lengthProblem(text)) throw new Refused(lengthProblem(text));
    if (jids.length === 0) throw new Refused(t("Choose a recipient from the list."));
    const { file } = message;
    const copy = file && (await copyOf(file));
    for (const jid of jids) {
      const post = file && newId();
      const conversation = conversationOf({ jid, kind: "chat" }); // a room stays a room
      void enter(conversation);
      sendText(conversation, text, { post });
      if (file) forwardFile(conversation, file, copy, post);
    }
  };
  show(() => (
    <FormDialog
      title={t("Forward")}
      verb={t("Send")}
      submit={(value, data) => submit(value("comment"), pickedIn(data))}
    >
      <p class="quote">{summarize(message)}</p>
      <Picker label={guest ? t("Rooms") : t("People and rooms")} isRequired hasRooms />
      <Field label={t("Comment (optional)")} name="comment" maxLength={1000} />
    </FormDialog>
  ));
}
