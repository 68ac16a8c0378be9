// SPDX-License-Identifier: Apache-2.0
// Adding and changing contacts, and writing to several.
import { Refused } from "../connection/account";
import { t } from "../i18n";
import { conversationOf } from "../state/conversation";
import { lengthProblem, sendText } from "../state/outbox";
import { nameOf } from "../state/people";
import { contacts, groupNames, saveContact } from "../state/roster";
import { Field, FormDialog, show } from "./layers";
import { pickedIn, Picker } from "./picker";

function Groups({ chosen = [] }: { chosen?: string[] }) {
  const names = groupNames();
  return (
    <>
      {names.length > 0 && (
        <fieldset class="groups">
          <legend>{t("Groups")}</legend>
          {names.map((name) => (
            <label key={name} class="choice">
              <input
                type="checkbox"
                name="groups"
                value={name}
                defaultChecked={chosen.includes(name)}
              />
              {name}
            </label>
          ))}
        </fieldset>
      )}
      <Field label={t("New group (optional)")} name="groups" maxLength={100} />
    </>
  );
}

function groupsIn(data: FormData): string[] {
  return [
    ...new Set((data.getAll("groups") as string[]).map((name) => name.trim()).filter(Boolean)),
  ];
}

export function showAddContact(jid?: string): void {
  const add = (data: FormData) =>
    Promise.all(
      pickedIn(data).map((one) => {
        const known = contacts.get(one);
        return saveContact(one, known?.name ?? "", [
          ...new Set([...(known?.groups ?? []), ...groupsIn(data)]),
        ]);
      }),
    );
  show(() => (
    <FormDialog title={t("Add a contact")} verb={t("Add")} submit={(_, data) => add(data)}>
      <Picker label={t("Name or address")} initial={jid ? [jid] : []} isRequired />
      <Groups />
    </FormDialog>
  ));
}

export function showEditContact(jid: string): void {
  const name = nameOf(jid);
  show(() => (
    <FormDialog
      title={t("Edit the contact")}
      verb={t("Save")}
      submit={(value, data) => saveContact(jid, value("name"), groupsIn(data))}
    >
      <Field
        label={t("Name")}
        name="name"
        value={name}
        hint={t("Only you see it. Leave it empty for the directory's name.")}
      />
      <Groups chosen={contacts.get(jid)?.groups} />
    </FormDialog>
  ));
}

export function showBroadcast(jids: string[]): void {
  const submit = (text: string, data: FormData) => {
    if (lengthProblem(text)) throw new Refused(lengthProblem(text));
    for (const jid of text ? pickedIn(data) : [])
      sendText(conversationOf({ jid, kind: "chat" }), text);
  };
  show(() => (
    <FormDialog
      title={t("Write to each of them")}
      verb={t("Send")}
      submit={(value, data) => submit(value("text"), data)}
    >
      <label class="field">
        {t("Message")}
        <textarea name="text" rows={4} required />
        <small>{t("Each gets it in the chat with you, and does not see the others.")}</small>
      </label>
      <Picker label={t("Recipients")} initial={jids} isRequired />
    </FormDialog>
  ));
}
