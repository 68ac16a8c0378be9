// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { call, callAll, kindOf, Problem, type Schema, type Values } from "../core/api";
import { snakeCase, uploadCsv } from "../core/csv";
import { t, translate } from "../core/i18n";
import { useLoad } from "../core/live";
import type { Job, StoredObject } from "../core/types";
import { Action, writableFields } from "../ui/action";
import { PagedTable, Table } from "../ui/table";
import { Dialog, Loaded, Section } from "../ui/widgets";

const JOBS_SHOWN = 100;
export const SYNC_TOPICS = ["LdapDirectory", "LdapSyncState", "Job"];

export interface SyncStatus {
  name: string;
  state: string;
  job?: Job;
  lastSuccessUs: string;
  nextSyncUs: string;
}

export async function loadSyncs(): Promise<SyncStatus[]> {
  const directories = await callAll<StoredObject>("LdapDirectoryService_List", "objects");
  return Promise.all(directories.map(({ name }) => call<SyncStatus>("LdapService_GetSyncStatus", { name })));
}

function Progress({ job }: { job?: Job }) {
  if (!job) return null;
  const value = job.total ? job.processed / job.total : job.finishedUs === "0" ? undefined : Number(job.state === "succeeded");
  return (
    <div class="progress">
      <progress aria-label={t("Progress")} {...(value === undefined ? {} : { value })} /> {job.processed} / {job.total}
      <small>{t("{0} created, {1} updated, {2} disabled, {3} failed", job.created, job.updated, job.disabled, job.failed)}</small>
      <small>{job.message}</small>
    </div>
  );
}

export function Syncs({ rows }: { rows: SyncStatus[] }) {
  return (
    <Table rows={rows} rowKey={(row) => row.name}
      columns={["name", "state", [t("Progress"), (row) => <Progress job={row.job} />], "lastSuccessUs", "nextSyncUs"]}
      actions={({ name, state }) => (
        <>
          <Action id="LdapService_Sync" name={t("Preview")} subject={name} values={{ name, dryRun: true }}
                  text={t("The job's report lists what a sync would change.")} />
          <Action id="LdapService_Sync" name={t("Sync")} subject={name} values={{ name }}
                  ask={state === "needs-confirmation" ? ["confirmDisable"] : []} />
        </>
      )} />
  );
}

function BulkUpdate() {
  const { fields } = kindOf("enduser");
  const settable = ["homeCluster", "imEnabled", "disabled", "serviceProfile", "presenceServer", "department"];
  const ask: Record<string, Schema> = {
    where: { type: "array", description: "FIELD=PATTERN or FIELD!=PATTERN, such as department=Sales or name=*", "x-required": true },
    // A check box could not tell "off" from "leave unchanged".
    ...Object.fromEntries(settable.map((field) =>
      [field, fields[field]?.type === "boolean" ? { enum: ["true", "false"] } : { ...fields[field], default: undefined }])),
    dryRun: { type: "boolean" },
  };
  const submit = ({ where, dryRun, ...edited }: Values) => {
    const conditions = (where as string[]).map((text) => {
      const [, field, negate, pattern] = /^(\w+)(!?)=(.*)$/.exec(text) ?? [];
      if (!field) throw new Problem(400, t("{0} is not FIELD=PATTERN.", text));
      return { field, pattern, negate: !!negate };
    });
    if (!conditions.length) throw new Problem(400, t("{0} is not FIELD=PATTERN.", '""'));
    const values = Object.entries(edited).filter(([, value]) => value !== undefined)
      .map(([field, value]) => [snakeCase(field), fields[field]?.type === "boolean" ? value === "true" : value] as const);
    return call("BulkService_UpdateUsers",
                { where: conditions, dryRun, values: Object.fromEntries(values), fields: values.map(([field]) => field) });
  };
  return <Action id="BulkService_UpdateUsers" name={t("Update users")} ask={ask} submit={submit}
                 text={t("Only the fields that you fill in are changed.")} />;
}

function Upload({ id, name, more }: { id: string; name: string; more?: Record<string, Schema> }) {
  return <Action id={id} name={name} ask={{ file: { type: "file", description: "CSV", "x-required": true }, ...more }}
                 submit={({ file, featureGroupTemplate }) => uploadCsv(id, file as File, featureGroupTemplate)} />;
}

export function Jobs() {
  const [report, setReport] = useState("");
  const syncs = useLoad("syncs", loadSyncs, SYNC_TOPICS);
  const jobs = useLoad("jobs", () => callAll<Job>("JobService_List", "objects", { pageSize: 1000 }), ["Job"]);
  const { featureGroupTemplate = {} } = writableFields(kindOf("enduser"), true);
  const tools = (
    <>
      <Upload id="BulkService_InsertUsers" name={t("Insert users")} more={{ featureGroupTemplate }} />
      <Upload id="BulkService_ImportContacts" name={t("Import contacts")} />
      <BulkUpdate />
    </>
  );
  return (
    <>
      <Section title={t("LDAP sync")} command="ldap sync NAME" tools={<a href="#/objects/ldap">{t("Directories")}</a>}>
        <Loaded query={syncs}>{(rows) => <Syncs rows={rows} />}</Loaded>
      </Section>
      <Section title={t("Latest jobs")} command="job list" tools={tools}>
        <Loaded query={jobs}>
          {(rows) => (
            <Table rows={rows.slice(-JOBS_SHOWN).reverse()} rowKey={(job) => job.name}
              columns={["submittedUs", [t("Type"), (job) => translate(job.type) + (job.dryRun ? ` (${t("Preview")})` : "")],
                        "subject", "state", [t("Progress"), (job) => <Progress job={job} />]]}
              actions={({ name, finishedUs }) => (
                <>
                  <button onClick={() => setReport(name)}>{t("Report")}</button>
                  <Action id="JobService_Cancel" name={t("Stop")} subject={name} values={{ name }} isHidden={finishedUs !== "0"} />
                </>
              )} />
          )}
        </Loaded>
      </Section>
      {report && (
        <Dialog title={`${t("Report")}: ${report}`} close={() => setReport("")}>
          <PagedTable<Values> id="JobService_GetReport" values={{ name: report }} list="lines" topics={["Job"]}
                              columns={["line", "kind", "subject", "message"]} />
          <footer class="tools"><button onClick={() => setReport("")}>{t("Close")}</button></footer>
        </Dialog>
      )}
    </>
  );
}
