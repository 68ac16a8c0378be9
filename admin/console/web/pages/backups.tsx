// SPDX-License-Identifier: Apache-2.0
// Scheduled backups.
import { kindOf } from "../core/api";
import { formatTime, t, translate } from "../core/i18n";
import { POLL, useQuery } from "../core/live";
import type { BackupScheduleStatus, BackupSummary } from "../core/messages";
import { formatSize } from "../core/units";
import { Action } from "../ui/action";
import { Table } from "../ui/table";
import { Badge, Loaded, Section } from "../ui/widgets";
import { Collection } from "./objects";

function stateOf({
  run,
  lastBackup,
  enabled,
  isOverdue,
  lastSuccessUs,
}: BackupScheduleStatus): string {
  if (run) return run.node ? "running" : "queued";
  if (lastBackup?.error) return lastBackup.isCancelled ? "cancelled" : "failed";
  if (!enabled) return "disabled";
  if (isOverdue) return "overdue";
  return Number(lastSuccessUs) ? "ok" : "waiting";
}

function details({ run, lastBackup, lastVerification, damagedBackups }: BackupScheduleStatus) {
  if (run)
    return (
      run.node &&
      t(
        "{0}, {1} % on {2}; {3} sent",
        translate(run.phase),
        run.percent,
        run.node,
        formatSize(run.sentSize),
      )
    );
  return (
    <>
      {lastBackup && (
        <div>
          {lastBackup.error || lastBackup.warning}
          <div class="muted">{lastBackup.hint}</div>
        </div>
      )}
      {lastVerification && (
        <div>{t("Last verification: {0}", lastVerification.error || translate("passed"))}</div>
      )}
      {damagedBackups.length > 0 && (
        <div>{t("Damaged backups: {0}", damagedBackups.join(", "))}</div>
      )}
    </>
  );
}

function scheduleActions({ name, run }: BackupScheduleStatus) {
  return (
    <>
      <Action
        id="ScheduledBackupService_Start"
        name={t("Back up now")}
        subject={name}
        values={{ schedule: name }}
        isHidden={!!run}
        text={t("Takes a backup in addition to the scheduled ones.")}
      />
      <Action
        id="ScheduledBackupService_Cancel"
        name={t("Stop")}
        subject={name}
        values={{ schedule: name }}
        isHidden={!run}
        text={t("What has arrived in the target is not sent again.")}
      />
    </>
  );
}

function backupActions({ name, schedule }: BackupSummary) {
  return (
    <Action
      id="ScheduledBackupService_Verify"
      name={t("Verify")}
      subject={name}
      values={{ schedule, backup: name }}
      text={t("Reads the whole backup from the target. The result appears under Status.")}
    />
  );
}

export function Backups() {
  const status = useQuery("ScheduledBackupService_GetStatus", {}, [POLL]);
  const list = useQuery("ScheduledBackupService_ListBackups", {}, [POLL]);
  return (
    <>
      <Section title={t("Status")} command="backup status">
        <Loaded query={status}>
          {({ schedules }) => (
            <Table
              rows={schedules}
              actions={scheduleActions}
              rowKey={({ name }) => name}
              empty={t("No backups are scheduled. Add a schedule below.")}
              columns={[
                [t("Schedule"), ({ name }) => name],
                [t("State"), (s) => <Badge state={stateOf(s)} />],
                [
                  t("Newest backup"),
                  (s) => <time>{formatTime(s.lastSuccessUs)}</time>,
                  "lastSuccessUs",
                ],
                "nextUs",
                [t("Details"), details],
              ]}
            />
          )}
        </Loaded>
      </Section>
      <Collection kind={kindOf("backupschedule")} />
      <Section title={t("Backups")} command="backup list">
        <Loaded query={list}>
          {({ backups }) => (
            <Table
              rows={[...backups].sort((a, b) => Number(b.takenUs) - Number(a.takenUs))}
              actions={backupActions}
              rowKey={({ schedule, name }) => `${schedule}/${name}`}
              empty={t("There is none. With a schedule, Back up now takes the first.")}
              columns={[
                "name",
                "schedule",
                "takenUs",
                "node",
                "users",
                "uploads",
                [t("Total"), (b) => formatSize(b.totalSize), "totalSize"],
                [t("Sent"), (b) => formatSize(b.sentSize), "sentSize"],
                [t("Details"), (b) => b.error || b.damage || b.warning],
              ]}
            />
          )}
        </Loaded>
      </Section>
    </>
  );
}
