// SPDX-License-Identifier: Apache-2.0
// Forwarding a message to colleagues and rooms.
import { Refused } from "../connection/account";
import { t } from "../i18n";
import type { Message } from "../model/fold";
import { summarize } from "../state/alerts";
import { type Conversation, conversationOf } from "../state/conversation";
import { enter } from "../state/membership";
import { forwardedText, lengthProblem, sendFile, sendText } from "../state/outbox";
import { Field, FormDialog, show } from "./layers";
import { pickedIn, Picker } from "./picker";

export function showForward(from: Conversation, message: Message): void {
  const submit = (comment: string, jids: string[]) => {
    const text = [comment, forwardedText(message, from)].filter(Boolean).join("\n");
    if (lengthProblem(text)) throw new Refused(lengthProblem(text));
    if (jids.length === 0) throw new Refused(t("Choose a recipient from the list."));
    for (const jid of jids) {
      const conversation = conversationOf({ jid, kind: "chat" }); // a room stays a room
      void enter(conversation);
      sendText(conversation, text);
      if (message.file) sendFile(conversation, message.file);
    }
  };
  show(() => (
    <FormDialog
      title={t("Forward")}
      verb={t("Send")}
      submit={(value, data) => submit(value("comment"), pickedIn(data))}
    >
      <p class="quote">{summarize(message)}</p>
      <Picker label={t("People and rooms")} isRequired hasRooms />
      <Field label={t("Comment (optional)")} name="comment" maxLength={1000} />
    </FormDialog>
  ));
}
