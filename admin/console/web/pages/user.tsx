// SPDX-License-Identifier: Apache-2.0
// The page of one user.
import { useRef } from "preact/hooks";
import { call, may } from "../core/api";
import { capitalize, formatTime, t, translate } from "../core/i18n";
import { href } from "../core/links";
import { ON_ACTION, POLL, useLoad, useQuery, type Live } from "../core/live";
import type { EndUser, PersonDetails, User } from "../core/messages";
import { Action } from "../ui/action";
import { ListTable, Table } from "../ui/table";
import { Badge, Facts, Hint, Loaded, Refresh, Section, SilentNodes } from "../ui/widgets";
import { SendMessage } from "./announcements";
import {
  ArchivePolicy,
  earlierText,
  policyText,
  PurgeArchive,
  ShortenRetention,
} from "./archive";
import { UserContactGroups } from "./contact_groups";
import { ReadCalendar } from "./calendar";
import { HoldBadge, PlaceHold } from "./holds";
import { loginColumns } from "./logins";
import { ProblemNotices, useLdapFailures } from "./problems";
import { EndSession, sessionColumns } from "./sessions";
import { AccountActions, LoginActions, ProfileActions, Trace } from "./user_actions";
import { LoginState } from "./users";

/** The server sets these three for every user. */
export type Person = PersonDetails &
  Required<Pick<PersonDetails, "account" | "entry" | "login">>;

function Verdict({ person }: { person: Person }) {
  const { canLogIn, state, text, hint } = person.login;
  const outages = useLdapFailures(
    state === "ldap-unavailable" || (canLogIn && text.includes("LDAP"))
      ? person.ldap?.directory
      : undefined,
  );
  const hasFailed = person.history?.events[0]?.isSuccess === false;
  return (
    <Section
      title={t("Login")}
      command="user show USER"
      tools={
        <>
          <LoginActions person={person} />
          <Refresh />
        </>
      }
    >
      {canLogIn && outages.length > 0 ? (
        <p class="notice bad verdict">
          {t("Logins with the LDAP password can fail while the directory cannot be used.")}
        </p>
      ) : (
        <p class={`notice ${!canLogIn ? "bad" : hasFailed ? "warn" : "good"} verdict`}>
          <LoginState state={state} />
          <span>
            {capitalize(text)}
            {!/^presencectl (user|login) /.test(hint) && <Hint text={hint} />}
          </span>
        </p>
      )}
      {person.account.isGuest && (
        <p class="notice">
          <a href={href("guests")}>{t("This account belongs to a guest.")}</a>
        </p>
      )}
      {person.entry.notMoved === true && (
        <p class="notice warn">
          {t("The user has not moved to this system yet, so messages to the user bounce.")}
        </p>
      )}
      <ProblemNotices findings={outages} />
      {person.telephony.length > 0 && (
        <Facts
          rows={person.telephony.map(({ cluster, address, text: said }) => [
            t("Telephony cluster {0}", cluster),
            <>
              {said} <small>{address}</small>
            </>,
          ])}
        />
      )}
      <SilentNodes nodes={person.history?.silentNodes} />
      {person.hasHistory && (
        <Table
          rows={person.history?.events ?? []}
          columns={loginColumns()}
          pageRows={5}
          empty={
            <>
              {t(
                "No login of this user has reached a node since its start. The name may be mistyped.",
              )}{" "}
              <a href={href("logins")}>{t("Show all logins")}</a>
            </>
          }
        />
      )}
    </Section>
  );
}

function Profile({ person }: { person: Person }) {
  const { account, entry, ldap, homeNode } = person;
  const text = (...fields: (keyof EndUser)[]) =>
    fields
      .map((field) => entry[field])
      .filter(Boolean)
      .join(", ");
  const source = ldap && (
    <>
      <a href={href("ldap")}>{ldap.directory}</a>{" "}
      {formatTime(ldap.syncedUs) && (
        <small>{t("Synced at {0}", formatTime(ldap.syncedUs))}</small>
      )}
    </>
  );
  return (
    <Section
      title={t("Profile")}
      tools={!person.account.isAboveCaller && <ProfileActions person={person} />}
    >
      <Facts
        rows={[
          [t("User ID"), entry.name],
          [t("Mail"), text("mail")],
          [t("Directory URI"), text("directoryUri")],
          [t("Numbers"), text("telephoneNumber", "mobileNumber", "homeNumber")],
          [t("Title"), text("title")],
          [t("Department"), text("department")],
          [t("Source"), source ?? t("Local")],
          [t("Role"), account.role],
          [t("Home node"), homeNode],
          [t("Service profile"), text("serviceProfile")],
          [t("Created"), formatTime(account.createdUs)],
          [t("Last seen"), account.sessions ? t("Now") : formatTime(account.lastSeenUs)],
        ]}
      />
    </Section>
  );
}

function CalendarState({ user }: { user: string }) {
  const query = useQuery("CalendarService_GetUser", { user }, [ON_ACTION]);
  return (
    <Loaded query={query}>
      {({ state, untilUs, error }) => (
        <>
          <Badge state={state} /> {formatTime(untilUs)}
          <small>{error}</small>
        </>
      )}
    </Loaded>
  );
}

/** Each state once, with those who report it. */
function PhoneStates({ published }: { published: { source: string; state: string }[] }) {
  const sources = (wanted: string) =>
    published
      .filter(({ state }) => state === wanted)
      .map(({ source }) => source)
      .join(", ");
  return (
    <>
      {[...new Set(published.map(({ state }) => state))].map((state) => (
        <div>
          {translate(capitalize(state.replaceAll("-", " ")))}
          <small>{sources(state)}</small>
        </div>
      ))}
    </>
  );
}

function ArchiveState({ account }: { account: User }) {
  const { retention, earlierPeriods, holdCases } = account;
  return (
    <>
      {holdCases.map((name) => (
        <div key={name}>
          <HoldBadge search={name} /> {name}
        </div>
      ))}
      <div>{policyText(retention)}</div>
      {earlierPeriods.length > 0 && <div>{earlierText(earlierPeriods)}</div>}
    </>
  );
}

function State({ person: { account, entry, lines, isOnHold } }: { person: Person }) {
  const { user } = account;
  const published =
    useQuery("SipService_ListPublications", { user }, [POLL]).data?.records ?? [];
  const calendar = !entry.calendarPresence ? (
    t("Off")
  ) : may("CalendarService_GetUser") ? (
    <CalendarState user={user} />
  ) : (
    t("On")
  );
  const tools = (
    <>
      {entry.calendarPresence === true && <ReadCalendar user={user} />}
      <ArchivePolicy subject={user} values={{ users: [user] }} />
      {account.earlierPeriods.length > 0 && <ShortenRetention user={user} />}
      <PlaceHold subject={user} values={{ users: [user] }} />
      {!isOnHold && <PurgeArchive address={user} />}
    </>
  );
  return (
    <Section title={t("Presence and archive")} tools={tools}>
      <Facts
        rows={[
          [
            t("Lines"),
            lines
              .map(({ number, state }) => (state ? `${number} (${translate(state)})` : number))
              .join(", ") || t("None"),
          ],
          [
            t("Phone presence"),
            published.length ? <PhoneStates published={published} /> : t("None"),
          ],
          [t("Calendar presence"), calendar],
          [
            t("Teams"),
            account.teams.length
              ? account.teams.map((team, i) => (
                  <>
                    {i > 0 && ", "}
                    <a href={href("team", team)}>{team}</a>
                  </>
                ))
              : t("None"),
          ],
          [t("Archive"), <ArchiveState account={account} />],
          [t("Waiting messages"), String(account.waitingMessages)],
        ]}
      />
    </Section>
  );
}

function DevicePasswords({ user }: { user: string }) {
  const { data } = useQuery("DevicePasswordService_List", { user }, [ON_ACTION]);
  if (!data?.devicePasswords?.length) return null;
  return (
    <>
      <h3>{t("Device passwords")}</h3>
      <Table
        rows={data.devicePasswords}
        rowKey={(row) => row.id}
        empty={t("None")}
        columns={[
          [t("Name"), (row) => row.label],
          [t("Protocol"), (row) => row.protocol.toUpperCase()],
          "state",
          "createdUs",
          [t("Last login"), (row) => formatTime(row.usedUs)],
          "expiresUs",
        ]}
        actions={({ id, label }) => (
          <Action
            id="DevicePasswordService_Revoke"
            name={t("Revoke")}
            subject={label}
            values={{ user, id }}
            look="danger"
            text={t("That device is logged out. Only the user can make a new device password.")}
          />
        )}
      />
    </>
  );
}

function Devices({ user }: { user: string }) {
  const forget = (
    <Action
      id="PushDeviceService_Remove"
      name={t("Remove push devices")}
      subject={user}
      values={{ user }}
      look="danger"
      text={t("The user's phones get no notifications until their apps register again.")}
    />
  );
  return (
    <Section
      title={t("Devices")}
      tools={
        <>
          <Trace user={user} />
          {forget}
        </>
      }
    >
      <h3>{t("XMPP sessions")}</h3>
      <ListTable
        id="SessionService_List"
        values={{ user }}
        list="sessions"
        topics={[POLL]}
        rowKey={(row) => row.sessionId}
        columns={sessionColumns()}
        actions={EndSession}
        empty={t("None")}
      />
      <h3>{t("SIP registrations")}</h3>
      <ListTable
        id="SipService_ListRegistrations"
        values={{ user }}
        list="records"
        topics={[POLL]}
        empty={t("None")}
        columns={[
          "userAgent",
          "transport",
          [t("Address"), (row) => row.source],
          "node",
          "expiresSeconds",
        ]}
      />
      <DevicePasswords user={user} />
      {may("PushDeviceService_ListOfUser") && (
        <>
          <h3>{t("Push devices")}</h3>
          <ListTable
            id="PushDeviceService_ListOfUser"
            values={{ user }}
            list="devices"
            topics={[ON_ACTION]}
            empty={t("None")}
            columns={[
              "resource",
              [t("Service"), (row) => row.app || row.service],
              "registeredUs",
              "pushedUs",
              "lastError",
            ]}
          />
        </>
      )}
    </Section>
  );
}

function Relations({ account: { user, contacts } }: { account: User }) {
  const link = (
    <Action
      id="RosterService_Link"
      name={t("Add a contact")}
      subject={user}
      values={{ user }}
      ask={{ contact: { "x-required": true, "x-person": true } }}
      text={t("Both users get each other as a contact, and see each other's presence.")}
    />
  );
  return (
    <>
      <Section title={t("Rooms")} command="room list --user USER">
        <ListTable
          id="RoomService_List"
          values={{ user }}
          list="rooms"
          topics={[ON_ACTION]}
          pageRows={10}
          empty={t("The user is in no room. Add members on a room's page.")}
          columns={[
            [t("Room"), ({ room }) => <a href={href("room", room)}>{room}</a>],
            "name",
            [t("Affiliation"), ({ relation }) => translate(relation?.affiliation ?? "")],
            [t("Through teams"), ({ relation }) => relation?.teams.join(", ")],
            [t("In the room"), ({ relation }) => (relation?.isPresent ? t("Yes") : t("No"))],
          ]}
        />
      </Section>
      <UserContactGroups user={user} />
      <Section title={t("Contacts")} command="roster list USER" tools={link}>
        {may("RosterService_List") ? (
          <ListTable
            id="RosterService_List"
            values={{ user }}
            list="contacts"
            topics={[ON_ACTION]}
            max={Infinity}
            pageRows={10}
            columns={[
              "contact",
              "name",
              [t("Contact groups"), (row) => row.groups.join(", ")],
              "subscription",
            ]}
            empty={t("The contact list is empty. Users add contacts in their clients.")}
          />
        ) : (
          <p>{t("Total: {0}", contacts)}</p>
        )}
      </Section>
    </>
  );
}

export function UserPage({ live, argument }: { live: Live; argument: string }) {
  const name = useRef(argument);
  const query = useLoad(argument, async () => {
    const person = (await call("PersonService_Get", { user: name.current })) as Person;
    if (person.entry.uuid && !person.account.isGuest) name.current = `{${person.entry.uuid}}`; // outlasts a rename
    return person;
  }, [ON_ACTION]);
  const isCentral = live.kind === "central";
  return (
    <Loaded query={query}>
      {(person) => (
        <>
          <header class="subject">
            <h1>
              {person.account.name || person.account.user}
              {person.account.name && <small>{person.account.user}</small>}
            </h1>
            <div class="tools">
              {isCentral && <SendMessage to={{ user: person.account.user }} />}
              {!person.account.isAboveCaller && <AccountActions person={person} />}
            </div>
          </header>
          <Verdict person={person} />
          <div class="columns">
            <Profile person={person} />
            {isCentral && <State person={person} />}
          </div>
          {isCentral && (
            <>
              <Devices user={person.account.user} />
              <Relations account={person.account} />
            </>
          )}
        </>
      )}
    </Loaded>
  );
}
