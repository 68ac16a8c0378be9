// SPDX-License-Identifier: Apache-2.0
// A guest's own dialogs, and a guest's link for somebody who is logged in.
import { localOf } from "../model/jid";
import {
  copyText,
  Dialog,
  domain,
  form,
  FormDialog,
  guest,
  hasCondition,
  iq,
  loadAccess,
  me,
  NS,
  openRoom,
  refresh,
  Refused,
  show,
  stx,
  t,
  useClose,
} from "../shared";
import { change, dayOf, look } from "./requests";

/** A text to copy, below the dialog's other content. */
export function CopyDialog(props: {
  title: string;
  label: string;
  value: string;
  notes: (string | false)[];
}) {
  const close = useClose();
  return (
    <Dialog title={props.title}>
      <div class="dialog-body">
        <label class="field">
          {props.label}
          <input
            id="copied"
            value={props.value}
            readOnly
            onFocus={(event) => event.currentTarget.select()}
          />
        </label>
        {props.notes.map((note) => note && <p>{note}</p>)}
      </div>
      <div class="dialog-foot">
        <button class="button" onClick={() => copyText(props.value, t("It is copied."))}>
          {t("Copy")}
        </button>
        <button class="button primary" onClick={close}>
          {t("Done")}
        </button>
      </div>
    </Dialog>
  );
}

/** room: of a link that was accepted just now. */
export async function showAccess(room?: string): Promise<void> {
  if (room) await enterNew(room);
  show(() => (
    <CopyDialog
      title={t("Your guest access")}
      label={t("Your address for signing in")}
      value={me}
      notes={[
        t(
          "Keep this address. With your password, it signs you in at {0}, or in any XMPP app.",
          location.origin + location.pathname,
        ),
        !!guest?.until && t("Your guest access ends on {0}.", dayOf(guest.until)),
      ]}
    />
  ));
}

/** The list first, so that the room counts as one of the user's. */
async function enterNew(room: string): Promise<void> {
  await refresh(room);
  await openRoom(room);
}

export async function openLink(secret: string): Promise<void> {
  if (!guest) {
    const text = t(
      "You are signed in with an account of the organization, so the link was not used. Pass it on to the guest. To enter the room yourself, ask its owner to add you.",
    );
    return show(() => (
      <Dialog title={t("This link is for a guest")}>
        <p class="dialog-body">{text}</p>
        <div class="dialog-foot" />
      </Dialog>
    ));
  }
  const offer = await look(secret);
  const submit = async () => {
    await change(me, stx`<accept xmlns="${NS.guest}" secret="${secret}"/>`);
    await Promise.all([enterNew(offer.room), loadAccess()]);
  };
  show(() => (
    <FormDialog title={offer.roomName} verb={t("Join")} submit={submit}>
      <p>{t("You are invited to this room as a guest, until {0}.", dayOf(offer.until))}</p>
    </FormDialog>
  ));
}

/** XEP-0077, 3.3. A guest has no UDS. */
export async function changePassword(current: string, next: string): Promise<void> {
  const fields = form("jabber:iq:register:changepassword", {
    username: localOf(me),
    old_password: current,
    password: next,
  });
  await iq("set", domain, stx`<query xmlns="jabber:iq:register">${fields}</query>`).catch(
    (error: unknown) => {
      throw hasCondition(error, "not-authorized")
        ? new Refused(t("The current password is wrong."))
        : error;
    },
  );
}
