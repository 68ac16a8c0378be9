// SPDX-License-Identifier: Apache-2.0
import { useContext } from "preact/hooks";
import { capitalize, t } from "../core/i18n";
import { href } from "../core/links";
import type { Live } from "../core/live";
import type { Finding } from "../core/messages";
import { Chart } from "../ui/chart";
import { Badge, Hint, Section } from "../ui/widgets";
import { isFailure, ProblemNotices, Problems } from "./problems";
import { capacityText, Topology } from "./topology";

export function Overview({ live }: { live: Live }) {
  const { status, samples } = live;
  const node = status.nodeName;
  const problems = useContext(Problems);
  const failures = problems.filter(isFailure);
  const warningCount = problems.length - failures.length;
  // The cluster's status already has the worst of these, and is newer.
  const isInStatus = ({ id, seen }: Finding) =>
    status.isQuorumLost
      ? ["raft.quorum", "raft.leader", "node.others"].includes(id)
      : id === "node.others" && status.reason.split(/[: ]/)[0] === seen.split(":")[0];
  const health = status.isQuorumLost
    ? t("No quorum")
    : status.isDegraded
      ? "DEGRADED"
      : status.nodes.some((each) => each.isDrained)
        ? t("Drained")
        : "Healthy";
  const state = health === "Healthy" && failures.length ? t("Checks fail") : health;
  const tone = status.isQuorumLost ? "bad" : state === "Healthy" ? "good" : "warn";
  return (
    <>
      <Section
        title={t("Topology")}
        command="cluster status"
        tools={<Badge state={state} tone={tone} />}
      >
        {status.isDegraded && (
          <p role="status" class={`notice ${tone}`}>
            {capitalize(status.reason)} <Hint text={status.hint} />
          </p>
        )}
        {status.capacityAlarms.map((alarm) => (
          <p role="status" class="notice warn">
            {capitalize(alarm.text)} <Hint text={alarm.hint} />
          </p>
        ))}
        <ProblemNotices findings={failures.filter((one) => !isInStatus(one))} />
        <Topology live={live} />
        <p class="muted">{capacityText(status.capacity)}</p>
        {warningCount > 0 && (
          <p>
            <a href={href("checks")}>{t("Warnings: {0}", warningCount)}</a>
          </p>
        )}
        {status.notes.map((note) => (
          <p class="muted">
            {capitalize(note.text)} <Hint text={note.hint} />
          </p>
        ))}
      </Section>
      <Section title={t("Last 10 minutes")}>
        <div class="charts">
          <Chart
            title={t("Sessions in the cluster")}
            samples={samples}
            value={(s) => Number(s.sessions)}
          />
          <Chart
            title={t("Commits per second in the cluster")}
            samples={samples}
            value={(s) => s.commitRate}
          />
          <Chart
            title={t("Stanzas per second on {0}", node)}
            samples={samples}
            value={(s) => s.stanzaRate}
          />
          <Chart
            title={t("Logins per second on {0}", node)}
            samples={samples}
            value={(s) => s.loginRate}
          />
          <Chart
            title={t("CPU on {0}, % of a core", node)}
            samples={samples}
            value={(s) => s.cpuPercent}
          />
          <Chart
            title={t("Memory on {0}, MiB", node)}
            samples={samples}
            value={(s) => s.residentBytes / 2 ** 20}
          />
        </div>
      </Section>
    </>
  );
}
