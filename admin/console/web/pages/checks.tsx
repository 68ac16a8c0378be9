// SPDX-License-Identifier: Apache-2.0
// Diagnosis of all nodes: checks, expiry dates and logs.
import { useState } from "preact/hooks";
import { call } from "../core/api";
import { capitalize, t, translate } from "../core/i18n";
import { ON_ACTION, useLoad, type Live } from "../core/live";
import type { Finding, ListLogsRequest, ListLogsRequestInput } from "../core/messages";
import { Action } from "../ui/action";
import { ListTable, Table } from "../ui/table";
import { Badge, Hint, Loaded, Refresh, Search, Section, Select } from "../ui/widgets";

const LEVELS = ["error", "warn", "info", "debug"];

function Findings() {
  const query = useLoad("checks", () => call("CheckService_Run", {}), []);
  const rank = ({ state, isNote }: Finding) =>
    ["FAIL", "WARN", "note", "PASS"].indexOf(isNote ? "note" : state);
  return (
    <Loaded query={query}>
      {({ findings }) => {
        const count = (state: Finding["state"]) =>
          findings.filter((finding) => finding.state === state).length;
        return (
          <>
            <p class={`notice ${count("FAIL") ? "bad" : count("WARN") ? "warn" : "good"}`}>
              {t(
                "Failed: {0}. Warnings: {1}. Passed: {2}.",
                count("FAIL"),
                count("WARN"),
                count("PASS"),
              )}
            </p>
            <Table
              rows={findings.toSorted((a, b) => rank(a) - rank(b))}
              pageRows={findings.length}
              empty={t("Nothing was checked.")}
              columns={[
                [
                  t("State"),
                  (f) =>
                    f.isNote ? (
                      <Badge state={t("Note")} tone="plain" />
                    ) : (
                      <Badge state={f.state} />
                    ),
                ],
                [t("Check"), ({ id }) => id],
                [t("Node"), (f) => (f.isClusterWide ? t("All") : f.node)],
                [
                  t("Finding"),
                  ({ seen, fix }) => (
                    <div class="long">
                      {capitalize(seen)}
                      <Hint text={fix} />
                    </div>
                  ),
                ],
              ]}
            />
          </>
        );
      }}
    </Loaded>
  );
}

/** Checks contact DNS, LDAP and other clusters, so they run only on request. */
export function Checks() {
  const [run, setRun] = useState(0);
  return (
    <Section
      title={t("Findings")}
      command="check"
      tools={<button onClick={() => setRun(run + 1)}>{t("Run again")}</button>}
    >
      <Findings key={run} />
    </Section>
  );
}

export function Expiries() {
  const kinds = new Map(
    Object.entries({
      server: t("Server certificate"),
      sni: t("Server certificate"),
      client_ca: t("CA of clients"),
      admin_ca: t("CA of administrators"),
      link: t("Node link certificate"),
      cluster_ca: t("Cluster CA"),
      peering: t("Peering certificate"),
      saml_provider: t("Identity provider"),
      saml_service: t("SAML certificate"),
      api_token: t("API token"),
      admin_certificate: t("Administrator certificate"),
      trusted_ca: t("Trusted CA"),
    }),
  );
  const states = new Map([
    ["VALID", t("Valid")],
    ["EXPIRING", t("Expires soon")],
    ["EXPIRED", t("Expired")],
  ]);
  return (
    <Section
      title={t("Certificates and credentials")}
      command="diag expiry"
      tools={<Refresh />}
    >
      <ListTable
        id="DiagService_ListExpiries"
        list="expiries"
        topics={[ON_ACTION]}
        columns={[
          [
            t("State"),
            ({ state }) => (
              <Badge
                state={states.get(state) ?? state}
                tone={state === "VALID" ? "good" : state === "EXPIRED" ? "bad" : "warn"}
              />
            ),
          ],
          "expiresUs",
          [t("Kind"), ({ kind }) => kinds.get(kind) ?? kind],
          "name",
          [t("Node"), ({ node }) => node || t("All")],
          [t("Renewal"), ({ renewal }) => <Hint text={renewal} />],
        ]}
        empty={t("Nothing has an expiry date.")}
      />
    </Section>
  );
}

export function Logs({ live: { status } }: { live: Live }) {
  const [filter, setFilter] = useState<ListLogsRequestInput>({
    node: "",
    level: "",
    text: "",
    limit: 1000,
  });
  const set = (field: keyof ListLogsRequest) => (value: string) =>
    setFilter((old) => ({ ...old, [field]: value }));
  const level = (
    <Action
      id="LogService_SetLevel"
      name={t("Set log level")}
      subject={status.nodeName}
      ask={{
        level: { "x-choices": LEVELS, "x-required": true },
        module: { description: t("Empty: all modules.") },
      }}
      text={t("It applies to this node until its next start.")}
    />
  );
  return (
    <Section
      title={t("Recent log lines")}
      command="diag bundle"
      tools={
        <>
          {level}
          <Refresh />
        </>
      }
    >
      <div class="filters">
        <Search name={t("Contains")} search={set("text")} />
        <Select
          name={t("Node")}
          choose={set("node")}
          choices={[
            ["", t("All nodes")],
            ...status.nodes.map(({ name }): [string, string] => [name, name]),
          ]}
        />
        <Select
          name={t("Level")}
          choose={set("level")}
          choices={[
            ["", t("All levels")],
            ["warn", t("Warnings and errors")],
            ["error", t("Errors")],
          ]}
        />
      </div>
      <ListTable
        id="DiagService_ListLogs"
        values={filter}
        list="lines"
        topics={[ON_ACTION]}
        hasSearch
        columns={[
          "timeUs",
          "node",
          [
            t("Level"),
            (line) => (
              <Badge
                state={translate(line.level)}
                tone={line.level === "error" ? "bad" : line.level === "warn" ? "warn" : "plain"}
              />
            ),
          ],
          [t("Text"), (line) => <div class="long">{line.text}</div>],
        ]}
        empty={t("No recent line matches. Older ones are in each node's journal.")}
      />
    </Section>
  );
}
