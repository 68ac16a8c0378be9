// SPDX-License-Identifier: Apache-2.0
import { call } from "../core/api";
import { formatCount, formatTime, t } from "../core/i18n";
import { POLL } from "../core/live";
import type { TestContactResponse, Wall, WallEffect } from "../core/messages";
import { Action } from "../ui/action";
import { ListTable } from "../ui/table";
import { Section } from "../ui/widgets";

const EXAMPLES = 5;

/** A count, and the first names. */
function counted(count: number, names: string[]) {
  const rest = count > Math.min(names.length, EXAMPLES) ? ", …" : "";
  return formatCount(count) + (count ? ` (${names.slice(0, EXAMPLES).join(", ")}${rest})` : "");
}

function describe({ contactCount, contacts, roomCount, rooms, bothCount, both }: WallEffect) {
  const pairs = contacts.map(({ user, contact }) => `${user} – ${contact}`);
  const names = rooms.map(({ room }) => room);
  return [
    t("Contacts that the wall separates: {0}.", counted(contactCount, pairs)),
    t("Rooms that one side must leave: {0}.", counted(roomCount, names)),
    bothCount
      ? t(
          "Users in both teams, who reach neither and enter no room: {0}.",
          counted(bothCount, both),
        )
      : "",
  ].join(" ");
}

function Verdict({ from, to, isAllowed, reasons, notice }: TestContactResponse) {
  if (!isAllowed && reasons.length === 0) return <p>{notice}</p>;
  const lines = isAllowed ? [notice].filter(Boolean) : reasons;
  return (
    <>
      <p>
        {isAllowed ? t("{0} may reach {1}.", from, to) : t("{0} may not reach {1}.", from, to)}
      </p>
      {lines.length > 0 && (
        <ul>
          {lines.map((line) => (
            <li key={line}>{line}</li>
          ))}
        </ul>
      )}
    </>
  );
}

function otherSide({ otherTeam, domains }: Wall) {
  return domains.includes("*") ? t("All outside domains") : otherTeam || domains.join(", ");
}

export function Walls() {
  return (
    <Section
      title={t("Walls")}
      command="wall list"
      tools={
        <>
          <Action
            id="WallService_Test"
            name={t("Test a contact")}
            verb={t("Test")}
            ask={{ from: { title: t("Sender") }, to: { title: t("Recipient") } }}
            result={(answer) => <Verdict {...answer} />}
          />
          <Action
            id="WallService_Add"
            name={t("Add")}
            subject={t("Wall")}
            look="primary"
            ask={{ name: {}, team: {}, otherTeam: { title: t("Other team") }, domains: {} }}
            text={t(
              "A wall stops all contact between two teams, or a team and outside domains.",
            )}
            preview={async (edited) =>
              describe(await call("WallService_Preview", { name: "", ...edited }))
            }
          />
        </>
      }
    >
      <ListTable
        id="WallService_List"
        list="walls"
        topics={[POLL]}
        rowKey={({ peer, name }) => `${peer}/${name}`}
        columns={[
          [t("Name"), ({ name }) => name],
          [t("Team"), ({ team }) => team],
          [t("Other side"), otherSide],
          [t("Since"), ({ sinceUs }) => <time>{formatTime(sinceUs)}</time>, "sinceUs"],
          [t("Peer"), ({ peer }) => peer],
          [t("Renamed teams"), ({ renamed }) => renamed.join(", ")],
        ]}
        empty={t("No walls.")}
        actions={({ name, peer }) => (
          <Action
            id="WallService_Remove"
            name={t("Remove")}
            subject={name}
            look="danger"
            isHidden={peer !== ""}
            confirm={name}
            values={{ name }}
            text={t(
              "Both sides can reach each other again, and read all of their rooms' messages.",
            )}
          />
        )}
      />
    </Section>
  );
}
