// SPDX-License-Identifier: Apache-2.0
// The dialogs in which owners and sponsors invite guests and manage them.
import {
  confirm,
  Dialog,
  Field,
  FormDialog,
  Loading,
  me,
  nameOf,
  NS,
  Problem,
  remove,
  show,
  stx,
  t,
  useRequest,
  useState,
} from "../shared";
import type { Room } from "../state/room";
import { CopyDialog } from "./access";
import { change, dayOf, invite, type Listing, readGuests } from "./requests";

const DAY_MS = 86_400_000;
const NOTE_MAX = 60; // characters that always fit the server's limit

/** The value of a date input. */
function localDay(time: number): string {
  return new Date(time - new Date(time).getTimezoneOffset() * 60_000)
    .toISOString()
    .slice(0, 10);
}

function endOfDay(day: string): string {
  return new Date(`${day}T23:59:59`).toISOString();
}

/** The access lasts to the end of the chosen day, which must be within the limit too. */
function LastDay({ days, daysMax }: Listing) {
  const after = (count: number) => localDay(Date.now() + Math.min(count, daysMax - 1) * DAY_MS);
  return (
    <label class="field">
      {t("Last day of access")}
      <input
        type="date"
        name="day"
        min={after(0)}
        max={after(daysMax)}
        defaultValue={after(days)}
        required
      />
    </label>
  );
}

function askToInvite(room: Room, listing: Listing, changed = () => {}): void {
  const submit = async (note: string, day: string) => {
    const { link, expires } = await invite(room.jid, note, endOfDay(day));
    const dialog = () => (
      <CopyDialog
        title={t("Invite a guest")}
        label={t("Send this link to the guest")}
        value={link}
        notes={[t("It works once, until {0}. It is not shown again.", dayOf(expires))]}
      />
    );
    changed();
    setTimeout(() => show(dialog)); // after this one has closed
  };
  show(() => (
    <FormDialog
      title={t("Invite a guest")}
      verb={t("Create the link")}
      submit={(value) => submit(value("note"), value("day"))}
    >
      <p>
        {t(
          "A guest reads and writes only in this room, and sees none of its earlier messages. You are the guest's sponsor.",
        )}
      </p>
      <Field label={t("Who is it for? (optional)")} name="note" maxLength={NOTE_MAX} />
      <LastDay {...listing} />
    </FormDialog>
  ));
}

export async function showInvite(room: Room): Promise<void> {
  askToInvite(room, await readGuests(me));
}

interface RowProps {
  room?: Room;
  listing: Listing;
  reload: () => void;
}

type Action = [label: string, run: () => void] | false | undefined;

function Row({ title, facts, actions }: { title: string; facts: string[]; actions: Action[] }) {
  return (
    <section>
      <strong>{title}</strong>
      <small>{facts.filter(Boolean).join(" · ")}</small>
      <p class="answers">
        {actions.map(
          (one) =>
            one && (
              <button class="button small" aria-label={`${one[0]}: ${title}`} onClick={one[1]}>
                {one[0]}
              </button>
            ),
        )}
      </p>
    </section>
  );
}

function sponsorOf(jid: string): string {
  return jid ? t("Sponsor: {0}", nameOf(jid)) : t("No sponsor");
}

function GuestRow({ room, listing, reload, one }: RowProps & { one: Listing["guests"][0] }) {
  const { jid, name, sponsor, until, lapsed } = one;
  const isMine = sponsor === me;
  const ask = (title: string, text: string, action: () => Promise<unknown>): Action => [
    title,
    () => confirm(title, text, title, () => action().finally(reload)),
  ];
  const extend = (day: string) =>
    change(me, stx`<extend xmlns="${NS.guest}" jid="${jid}" until="${endOfDay(day)}"/>`);
  const extension = () => (
    <FormDialog
      title={name}
      verb={t("Save")}
      submit={(value) => extend(value("day")).then(reload)}
    >
      <LastDay {...listing} />
    </FormDialog>
  );
  const takeOver = () => change(me, stx`<take-over xmlns="${NS.guest}" jid="${jid}"/>`);
  const takingOver = () => (
    <FormDialog
      title={t("Take over")}
      verb={t("Take over")}
      submit={() => takeOver().then(reload)}
    >
      <p>{t("You become the sponsor of {0}.", name)}</p>
    </FormDialog>
  );
  return (
    <Row
      title={name}
      facts={[
        room ? sponsorOf(sponsor) : jid,
        lapsed ? t("Access ended on {0}", dayOf(lapsed)) : t("Access until {0}", dayOf(until)),
      ]}
      actions={[
        isMine && [t("Extend"), () => show(extension)],
        !isMine && room?.mayInviteGuests && [t("Take over"), () => show(takingOver)],
        room?.isAdmin &&
          !lapsed &&
          ask(t("Remove from the room"), t("{0} needs a new link to return.", name), () =>
            remove(room, jid),
          ),
        isMine &&
          ask(
            t("End the access"),
            t("{0} leaves all rooms, and cannot sign in again.", name),
            () => change(me, stx`<end xmlns="${NS.guest}" jid="${jid}"/>`),
          ),
      ]}
    />
  );
}

function InvitationRow({ room, reload, one }: RowProps & { one: Listing["invitations"][0] }) {
  const { id, sponsor, note, until, expires } = one;
  const revoke = () =>
    change(me, stx`<revoke xmlns="${NS.guest}" id="${id}"/>`).finally(reload);
  return (
    <Row
      title={note ? t("Invitation for {0}", note) : t("Open invitation")}
      facts={[
        room ? sponsorOf(sponsor) : one.room,
        t("Access until {0}", dayOf(until)),
        t("The link works until {0}", dayOf(expires)),
      ]}
      actions={[
        (sponsor === me || room?.self?.affiliation === "owner") && [
          t("Revoke"),
          () => confirm(t("Revoke"), t("The link will no longer work."), t("Revoke"), revoke),
        ],
      ]}
    />
  );
}

function Guests({ room }: { room?: Room }) {
  const [loads, setLoads] = useState(0);
  const { data: listing, problem } = useRequest(`${loads} ${room?.memberChanges}`, () =>
    readGuests(room?.jid ?? me),
  );
  const reload = () => setLoads((count) => count + 1);
  return (
    <Dialog title={room ? t("Guests") : t("My guests")}>
      <Problem text={problem} />
      <div id="guests" class="dialog-body settings">
        {!listing && !problem && <Loading />}
        {listing?.guests.map((one) => (
          <GuestRow key={one.jid} {...{ room, listing, reload, one }} />
        ))}
        {listing?.invitations.map((one) => (
          <InvitationRow key={one.id} {...{ room, listing, reload, one }} />
        ))}
        {listing?.guests.length === 0 && listing.invitations.length === 0 && (
          <p>{t("There are no guests and no open invitations.")}</p>
        )}
      </div>
      <div class="dialog-foot">
        {listing && room?.mayInviteGuests && (
          <button class="button primary" onClick={() => askToInvite(room, listing, reload)}>
            {t("Invite a guest")}
          </button>
        )}
      </div>
    </Dialog>
  );
}

/** Without a room: those whose sponsor the user is. */
export function showGuests(room?: Room): void {
  show(() => <Guests room={room} />);
}
