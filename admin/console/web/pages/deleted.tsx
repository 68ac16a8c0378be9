// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { formatTime, label, language, t } from "../core/i18n";
import { POLL, useQuery } from "../core/live";
import type { Deletion } from "../core/messages";
import { Action } from "../ui/action";
import { ListTable } from "../ui/table";
import { Search, Section } from "../ui/widgets";

/** Undefined until it is known. */
function useGraceDays(): number | undefined {
  return useQuery("DeletionService_List", { pageSize: 1 }, []).data?.graceDays;
}

/** For the dialog of a removal: how it can be undone, or that it is final. */
export function useUndoText(): string {
  const days = useGraceDays();
  if (days === undefined) return "";
  return days
    ? t("An admin can undo this under Users, Recently removed. Grace period in days: {0}.", days)
    : t("This deletion is final.");
}

function erasureOf({ isHeld, secondsLeft }: Deletion) {
  const date = new Date(Date.now() + Number(secondsLeft) * 1000);
  return isHeld
    ? t("Not while on hold")
    : date.toLocaleString(language, { dateStyle: "medium", timeStyle: "short" });
}

function DeletionActions({ kind, name, id, isHeld, isNameTaken }: Deletion) {
  const newName = { description: t("The former name is in use again.") };
  return (
    <>
      <Action
        id="DeletionService_Restore"
        name={t("Restore")}
        subject={name}
        verb={t("Restore")}
        values={{ kind, name, id }}
        ask={isNameTaken ? { newName } : {}}
        text={t("It returns with all that it had. Former sessions and tokens stay ended.")}
      />
      <Action
        id="DeletionService_Erase"
        name={t("Erase now")}
        subject={name}
        look="danger"
        isHidden={isHeld}
        values={{ kind, name, id }}
        confirm={name}
        text={t("This deletion is final.")}
      />
    </>
  );
}

export function Deleted() {
  const [search, setSearch] = useState("");
  const empty =
    useGraceDays() === 0
      ? t("Deletion is final in this cluster. The setting deletion.grace_days changes that.")
      : t("Nothing is waiting to be erased.");
  return (
    <Section
      title={t("Recently removed")}
      command="deleted list"
      tools={<Search name={t("Name")} search={setSearch} />}
    >
      <ListTable
        id="DeletionService_List"
        values={{ search }}
        list="deletions"
        topics={[POLL]}
        hasSearch
        rowKey={({ kind, name, id }) => `${kind}/${name}/${id}`}
        columns={[
          "name",
          [t("Kind"), ({ kind }) => label(kind)],
          [t("Removed at"), ({ removedUs }) => formatTime(removedUs)],
          [t("Will be erased"), erasureOf],
        ]}
        empty={search ? t("Nothing matches the search.") : empty}
        actions={(row) => row.kind !== "expired" && <DeletionActions {...row} />}
      />
    </Section>
  );
}
