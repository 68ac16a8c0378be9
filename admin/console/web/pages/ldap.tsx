// SPDX-License-Identifier: Apache-2.0
// LDAP directories and their syncs.
import { call, callAll, kindOf } from "../core/api";
import { formatTime, t } from "../core/i18n";
import { useLoad } from "../core/live";
import type { LdapSyncStatus } from "../core/messages";
import { Action } from "../ui/action";
import { Table } from "../ui/table";
import { Badge, Loaded, Section } from "../ui/widgets";
import { Progress, Report, showJob } from "./jobs";
import { Collection } from "./objects";

export function useSyncs() {
  return useLoad(
    "syncs",
    async () => {
      const directories = await callAll("LdapDirectoryService_List", "objects", {});
      return Promise.all(
        directories.map(({ name }) => call("LdapService_GetSyncStatus", { name })),
      );
    },
    ["LdapDirectory", "LdapSyncState", "Job"],
  );
}

export function Syncs({ rows }: { rows: LdapSyncStatus[] }) {
  const next = ({ nextSyncUs }: LdapSyncStatus) =>
    Number(nextSyncUs) ? (
      <time>{formatTime(nextSyncUs)}</time>
    ) : (
      <Badge state={t("Not scheduled")} tone="warn" />
    );
  return (
    <Table
      rows={rows}
      rowKey={(row) => row.name}
      empty={t("Add a directory first.")}
      columns={[
        "name",
        "state",
        [t("Progress"), (row) => <Progress job={row.job} />],
        "lastSuccessUs",
        [t("Next sync"), next, "nextSyncUs"],
      ]}
      actions={({ name, state, job }) => (
        <>
          {job && <Report name={job.name} />}
          <Action
            id="LdapService_Sync"
            name={t("Preview")}
            subject={name}
            values={{ name, dryRun: true }}
            result={showJob}
            text={t("The job's report lists what a sync would change.")}
          />
          <Action
            id="LdapService_Sync"
            name={t("Sync")}
            subject={name}
            values={{ name }}
            verb={t("Confirm")}
            text={t(
              "Users are added and updated. Those who are no longer in the directory are disabled.",
            )}
            ask={
              state === "needs-confirmation"
                ? ["confirmDisable", "relink"]
                : job?.failed
                  ? ["takeOver"]
                  : []
            }
          />
        </>
      )}
    />
  );
}

export function Ldap() {
  return (
    <>
      <Collection kind={kindOf("ldap")} />
      <Section title={t("LDAP sync")} command="ldap sync NAME">
        <Loaded query={useSyncs()}>{(rows) => <Syncs rows={rows} />}</Loaded>
      </Section>
    </>
  );
}
