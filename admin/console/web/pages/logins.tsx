// SPDX-License-Identifier: Apache-2.0
// Recent logins and failures on all nodes.
import { useState } from "preact/hooks";
import { may } from "../core/api";
import { capitalize, formatTime, t, translate } from "../core/i18n";
import { href } from "../core/links";
import { ON_ACTION } from "../core/live";
import type { ListLoginsRequestInput, LoginEvent } from "../core/messages";
import { ListTable, type Column } from "../ui/table";
import { Badge, Check, Refresh, Search, Section, UserLink } from "../ui/widgets";

function LoginResult({ event: { isSuccess, text } }: { event: LoginEvent }) {
  return (
    <Badge
      state={isSuccess ? t("Logged in") : translate(capitalize(text))}
      tone={isSuccess ? "good" : "bad"}
    />
  );
}

export function loginColumns(): Column<LoginEvent>[] {
  const time = ({ timeUs, firstUs, count }: LoginEvent) => (
    <>
      <time>{formatTime(timeUs)}</time>
      {count > 1 && <small>{t("{0} times since {1}", count, formatTime(firstUs))}</small>}
    </>
  );
  return [
    [t("Time"), time, "timeUs"],
    [
      t("Result"),
      (event) => (
        <>
          <LoginResult event={event} />
          <small>{event.advice}</small>
        </>
      ),
      "text",
    ],
    [t("Name as typed"), ({ name }) => name],
    [
      t("Protocol"),
      ({ protocol, mechanism }) => (
        <>
          {protocol}
          <small>{mechanism}</small>
        </>
      ),
    ],
    "address",
    [
      t("Node"),
      ({ node, cluster }) => (
        <>
          {node}
          {cluster && <small>{t("Telephony cluster {0}", cluster)}</small>}
        </>
      ),
      "node",
    ],
  ];
}

/** A name that is nobody's may be a typing error, which the failed logins show. */
export function NoUserFound({ search }: { search: string }) {
  return (
    <>
      {t("No user matches {0}.", search)}{" "}
      {may("LoginService_List") && (
        <a href={href("logins", search)}>{t("Show logins under this name")}</a>
      )}
    </>
  );
}

export function Logins({ argument }: { argument: string }) {
  const [filter, setFilter] = useState<ListLoginsRequestInput>({
    user: argument,
    address: "",
    failedOnly: false,
    limit: 1000,
  });
  const set = (field: keyof ListLoginsRequestInput) => (value: unknown) =>
    setFilter((old) => ({ ...old, [field]: value }));
  const user = ({ account }: LoginEvent) =>
    /^[^:]+@/.test(account) ? <UserLink user={account} /> : account;
  return (
    <Section title={t("Recent logins")} command="login list" tools={<Refresh />}>
      <div class="filters">
        <Search name={t("User")} initial={argument} search={set("user")} />
        <Search name={t("IP address or network")} search={set("address")} />
        <Check name={t("Failed only")} set={set("failedOnly")} />
      </div>
      <ListTable
        id="LoginService_List"
        values={filter}
        list="events"
        topics={[ON_ACTION]}
        hasSearch
        columns={[...loginColumns(), [t("User"), user]]}
        empty={t(
          "No such login has reached a node since its start. Check the client's server address, DNS and certificate.",
        )}
      />
    </Section>
  );
}
