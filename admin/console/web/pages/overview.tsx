// SPDX-License-Identifier: Apache-2.0
import { t } from "../core/i18n";
import type { Live } from "../core/live";
import { Chart } from "../ui/chart";
import { Badge, Section } from "../ui/widgets";
import { capacityText, Topology } from "./topology";

export function Overview({ live }: { live: Live }) {
  const { status, samples } = live;
  const node = status.nodeName;
  return (
    <>
      <Section title={t("Topology")} command="cluster status" tools={<Badge state={status.isDegraded ? "DEGRADED" : "Healthy"} />}>
        {status.isDegraded && <p role="status" class="notice warn">{status.reason} <small>{status.hint}</small></p>}
        {status.capacityAlarms.map((alarm) => <p role="status" class="notice warn">{alarm.text} <small>{alarm.hint}</small></p>)}
        <Topology live={live} />
        <p class="muted">{capacityText(status.capacity)}</p>
        {status.notes.map((note) => <p class="muted">{note.text} <small>{note.hint}</small></p>)}
      </Section>
      <Section title={t("Last 10 minutes")}>
        <div class="charts">
          <Chart title={t("Sessions in the cluster")} samples={samples} value={(s) => Number(s.sessions)} />
          <Chart title={t("Commits per second in the cluster")} samples={samples} value={(s) => s.commitRate} />
          <Chart title={t("Stanzas per second on {0}", node)} samples={samples} value={(s) => s.stanzaRate} />
          <Chart title={t("Logins per second on {0}", node)} samples={samples} value={(s) => s.loginRate} />
          <Chart title={t("CPU on {0}, % of a core", node)} samples={samples} value={(s) => s.cpuPercent} />
          <Chart title={t("Memory on {0}, MiB", node)} samples={samples} value={(s) => s.residentBytes / 2 ** 20} />
        </div>
      </Section>
    </>
  );
}
