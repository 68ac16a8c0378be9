// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { call, callAll, type Schema } from "../core/api";
import { download } from "../core/download";
import { formatTime, t } from "../core/i18n";
import { POLL } from "../core/live";
import type { Crossing } from "../core/messages";
import { Action } from "../ui/action";
import { endOfDay } from "../ui/end_of_day";
import { Person } from "../ui/person";
import { ListTable } from "../ui/table";
import { Check, Section } from "../ui/widgets";

interface Admission {
  user: string;
  room: string;
  reason: string;
  lastDay: string;
}

function roomAndReason(): { room: Schema; reason: Schema } {
  return {
    room: { title: t("Room"), "x-required": true },
    reason: { title: t("Reason"), "x-required": true },
  };
}

function admit({ lastDay, ...request }: Admission) {
  return call("CrossingService_Admit", { ...request, untilUs: endOfDay(lastDay) });
}

async function save({ format }: { format?: string }) {
  if (format === "JSON") {
    const crossings = await callAll("CrossingService_List", "crossings", { withEnded: true });
    download("insiders.json", JSON.stringify({ crossings }, null, 2), "application/json");
    return {};
  }
  let [csv, pageToken] = ["", ""];
  do {
    const page = await call("CrossingService_Export", { pageToken });
    csv += page.csv;
    pageToken = page.nextPageToken;
  } while (pageToken);
  download("insiders.csv", csv, "text/csv");
  return {};
}

function Tools() {
  return (
    <>
      <Action
        id="CrossingService_Export"
        name={t("Export")}
        subject={t("Crossings")}
        verb={t("Download")}
        ask={{ format: { title: t("Format"), "x-choices": ["CSV", "JSON"], default: "CSV" } }}
        submit={save}
        text={t("The file lists all insiders and exempt rooms, past ones too.")}
      />
      <Action
        id="CrossingService_Exempt"
        name={t("Exempt a room")}
        ask={roomAndReason()}
        text={t(
          "Both sides of every wall can read the room from now on. Only moderators who are on no side write there. The room must be persistent and moderated.",
        )}
      />
      <Action
        id="CrossingService_Admit"
        name={t("Admit")}
        subject={t("Insider")}
        look="primary"
        ask={{
          user: { title: t("User"), "x-person": true, "x-required": true },
          ...roomAndReason(),
          lastDay: { title: t("Last day"), format: "date", "x-required": true },
        }}
        submit={admit}
        text={t(
          "The user takes part in one room of the other side from now on, and reaches nobody there in any other way.",
        )}
      />
    </>
  );
}

function End({ endedUs, untilUs }: Crossing) {
  const end = Number(endedUs) ? endedUs : untilUs;
  return Number(end) ? <time>{formatTime(end)}</time> : null;
}

function stateText({ state }: Crossing): string {
  if (state === "active") return t("In effect");
  return state === "expired" ? t("Expired") : t("Revoked");
}

export function Crossings() {
  const [withEnded, setWithEnded] = useState(false);
  const tools = (
    <>
      <Check name={t("Also ended ones")} set={setWithEnded} />
      <Tools />
    </>
  );
  return (
    <Section title={t("Crossings")} command="crossing list" tools={tools}>
      <ListTable
        id="CrossingService_List"
        values={{ withEnded }}
        list="crossings"
        topics={[POLL]}
        rowKey={({ id }) => id}
        columns={[
          [t("Insider"), ({ user }) => (user ? <Person user={user} /> : t("Everybody reads"))],
          [t("Room"), ({ room }) => room.split("@")[0]],
          [t("Reason"), ({ reason }) => reason],
          [t("Officer"), ({ officer }) => officer.split("@")[0]],
          [t("Until"), (crossing) => <End {...crossing} />, "untilUs"],
          [t("State"), stateText],
        ]}
        empty={t("No crossings. Admit a user to one room of the other side of a wall.")}
        actions={({ id, user, room, state }) => (
          <Action
            id="CrossingService_Revoke"
            name={t("Revoke")}
            subject={user || room}
            look="danger"
            isHidden={state !== "active"}
            values={{ id }}
            text={t("The other side of the wall loses the room {0} at once.", room)}
          />
        )}
      />
    </Section>
  );
}
