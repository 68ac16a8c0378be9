// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { t, translate } from "../core/i18n";
import { POLL } from "../core/live";
import type { Session } from "../core/messages";
import { Action } from "../ui/action";
import { Person } from "../ui/person";
import { ListTable, type Column } from "../ui/table";
import { Badge, Search, Section } from "../ui/widgets";

export function sessionColumns(): Column<Session>[] {
  const state = ({ isOnline, show }: Session) =>
    isOnline ? (
      <Badge state={translate(show) || t("Connected")} tone="good" />
    ) : (
      <Badge state={t("Disconnected")} tone="warn" />
    );
  const protocol = (row: Session) =>
    [row.protocol.toUpperCase(), row.transport].filter(Boolean).join(" · ");
  return [
    "resource",
    [t("State"), state],
    [t("Protocol"), protocol],
    "address",
    "node",
    "sinceUs",
  ];
}

export function EndSession({ user, resource }: Session) {
  return (
    <Action
      id="SessionService_End"
      name={t("End")}
      subject={`${user}/${resource}`}
      look="danger"
      values={{ user, resource }}
      text={t("The client is disconnected. It may log in again at once.")}
    />
  );
}

export function Sessions({ argument }: { argument: string }) {
  const [user, setUser] = useState(argument);
  return (
    <Section
      title={t("XMPP sessions")}
      command="session list"
      tools={<Search name={t("Address begins with")} initial={argument} search={setUser} />}
    >
      <ListTable
        id="SessionService_List"
        values={{ user }}
        list="sessions"
        topics={[POLL]}
        rowKey={(row) => row.sessionId}
        columns={[[t("User"), (row) => <Person user={row.user} />], ...sessionColumns()]}
        actions={EndSession}
        empty={t("No client is logged in. If one has tried, Logins shows why it failed.")}
      />
    </Section>
  );
}
