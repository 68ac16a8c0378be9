// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { call, type Schema } from "../core/api";
import { formatTime, t } from "../core/i18n";
import { POLL } from "../core/live";
import type { Guest, GuestInvitation } from "../core/messages";
import { Action } from "../ui/action";
import { endOfDay } from "../ui/end_of_day";
import { Person } from "../ui/person";
import { ListTable } from "../ui/table";
import { Check, CopyButton, Section, UserLink } from "../ui/widgets";

interface Invitation {
  room: string;
  sponsor: string;
  note: string;
  lastDay?: string;
}

const localPart = (address: string) => address.split("@")[0];

function sponsorField(): Schema {
  return { title: t("Sponsor"), "x-person": true, "x-required": true };
}

function invite({ lastDay, ...request }: Invitation) {
  return call("GuestService_Invite", {
    ...request,
    untilUs: lastDay ? endOfDay(lastDay) : "0",
  });
}

function showLink({ link, expiresUs }: GuestInvitation) {
  return (
    <>
      <p>
        {t(
          "Pass this link on. It works once, until {0}, and is not shown again.",
          formatTime(expiresUs),
        )}
      </p>
      <div class="tools">
        <CopyButton text={link} />
      </div>
      <code class="token">{link}</code>
    </>
  );
}

function stateText({ state }: Guest): string {
  const texts: Record<string, string> = {
    active: t("Active"),
    disabled: t("Disabled"),
    walled: t("Behind a wall"),
    expired: t("Expired"),
    "no-sponsor": t("No sponsor"),
    "no-room": t("No room"),
    restored: t("No sponsor"),
  };
  return texts[state] ?? t("Ended");
}

function LastSeen({ sessions, lastSeenUs }: Guest) {
  if (sessions) return t("Now");
  return Number(lastSeenUs) ? <time>{formatTime(lastSeenUs)}</time> : "–";
}

function GuestActions({ guest, name, state }: Guest) {
  const shared = { subject: name, values: { guest }, isHidden: state === "ended" };
  return (
    <>
      <Action
        id="GuestService_Extend"
        name={t("Extend")}
        {...shared}
        ask={{ lastDay: { title: t("Last day"), format: "date", "x-required": true } }}
        submit={({ lastDay }: { lastDay: string }) =>
          call("GuestService_Extend", { guest, untilUs: endOfDay(lastDay) })
        }
        text={t("A guest whose access has lapsed gets it back.")}
      />
      <Action
        id="GuestService_SetSponsor"
        name={t("Change sponsor")}
        {...shared}
        ask={{ sponsor: sponsorField() }}
        text={t("A guest whose access has lapsed gets it back.")}
      />
      <Action
        id="GuestService_End"
        name={t("End access")}
        look="danger"
        {...shared}
        text={t("The guest is logged out and loses all rooms. This cannot be undone.")}
      />
    </>
  );
}

function GuestList() {
  const [withEnded, setWithEnded] = useState(false);
  const tools = <Check name={t("Also ended ones")} set={setWithEnded} />;
  return (
    <Section title={t("Guests")} command="guest list" tools={tools}>
      <ListTable
        id="GuestService_List"
        values={{ withEnded }}
        list="guests"
        topics={[POLL]}
        rowKey={({ guest }) => guest}
        columns={[
          [t("Name"), ({ name }) => name],
          [t("Account"), ({ guest }) => <UserLink user={guest} />],
          [t("Rooms"), ({ rooms }) => rooms.map(localPart).join(", ")],
          [t("Sponsor"), ({ sponsor }) => (sponsor ? <Person user={sponsor} /> : "–")],
          [t("Until"), ({ untilUs }) => <time>{formatTime(untilUs)}</time>, "untilUs"],
          [t("Last seen"), (guest) => <LastSeen {...guest} />, "lastSeenUs"],
          [t("State"), stateText],
        ]}
        empty={t("No guests. The setting guests.inviters says who may invite them.")}
        actions={(guest) => <GuestActions {...guest} />}
      />
    </Section>
  );
}

function Invitations() {
  const tools = (
    <Action
      id="GuestService_Invite"
      name={t("Invite a guest")}
      look="primary"
      verb={t("Make a link")}
      ask={{
        room: { title: t("Room"), "x-required": true },
        sponsor: sponsorField(),
        note: { title: t("For whom") },
        lastDay: { title: t("Last day"), format: "date" },
      }}
      submit={invite}
      result={showLink}
      text={t(
        "The room must be persistent and members-only. The guest reads it from joining on.",
      )}
    />
  );
  return (
    <Section title={t("Open invitations")} command="guest invitations" tools={tools}>
      <ListTable
        id="GuestService_ListInvitations"
        list="invitations"
        topics={[POLL]}
        rowKey={({ id }) => id}
        columns={[
          [t("Room"), ({ room }) => localPart(room)],
          [t("For whom"), ({ note }) => note],
          [t("Sponsor"), ({ sponsor }) => <Person user={sponsor} />],
          [
            t("Link expires"),
            ({ expiresUs }) => <time>{formatTime(expiresUs)}</time>,
            "expiresUs",
          ],
          [t("Until"), ({ untilUs }) => <time>{formatTime(untilUs)}</time>, "untilUs"],
        ]}
        empty={t("No open invitations.")}
        actions={({ id, note, room }) => (
          <Action
            id="GuestService_Revoke"
            name={t("Revoke")}
            subject={note || localPart(room)}
            look="danger"
            values={{ id }}
            text={t("The link stops working.")}
          />
        )}
      />
    </Section>
  );
}

export function Guests() {
  return (
    <>
      <GuestList />
      <Invitations />
    </>
  );
}
