// SPDX-License-Identifier: Apache-2.0
// Calendar presence.
import { kindOf, type Values } from "../core/api";
import { t } from "../core/i18n";
import { POLL, useQuery } from "../core/live";
import { Action } from "../ui/action";
import { Table } from "../ui/table";
import { Loaded, Section } from "../ui/widgets";
import { Collection } from "./objects";

interface Status {
  servers: Values[];
  failures: Values[];
  unassignedUsers: number;
}

const SERVER_COLUMNS = ["name", "type", "users", "current", "stale", "pending", "inMeeting", "failing"];

function showUser(user: Values) {
  return <Table rows={[user]} columns={["mailbox", "state", "untilUs", "error"]} />;
}

export function Calendars() {
  const query = useQuery<Status>("CalendarService_GetStatus", {}, [POLL]);
  const text = t("Reads the user's free/busy time from the calendar server.");
  const refresh = ({ user }: Values) => (
    <Action id="CalendarService_Refresh" name={t("Read now")} subject={String(user)} values={{ user }} text={text} result={showUser} />
  );
  return (
    <>
      <Section title={t("Polling")} command="calendar status"
               tools={<Action id="CalendarService_Refresh" name={t("Read a calendar")} text={text} result={showUser} />}>
        <Loaded query={query}>{({ servers, unassignedUsers }) => (
          <>
            <Table rows={servers} columns={SERVER_COLUMNS} />
            {unassignedUsers > 0 && <p class="muted">{t("{0} users have no calendar server.", unassignedUsers)}</p>}
          </>
        )}</Loaded>
      </Section>
      <Collection kind={kindOf("calendar")} />
      <Section title={t("Failed polls")} command="calendar status">
        <Loaded query={query}>{({ failures }) => (
          <Table rows={failures} columns={["user", "mailbox", "server", "state", "readUs", "error"]} actions={refresh}
                 rowKey={({ user }) => String(user)} />
        )}</Loaded>
      </Section>
    </>
  );
}
