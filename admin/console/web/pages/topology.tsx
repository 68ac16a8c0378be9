// SPDX-License-Identifier: Apache-2.0
import { enumLabel, t, translate } from "../core/i18n";
import { POLL, useQuery, type Live } from "../core/live";
import type { Capacity, Group, NodeStatus } from "../core/messages";
import { Badge, toneOf } from "../ui/widgets";

export function capacityText(capacity?: Capacity) {
  return capacity && Number(capacity.total)
    ? t("Capacity: {0} of {1} client sessions", capacity.used, capacity.total)
    : "";
}

export function modeText(mode: string): string {
  return mode === "BY_HAND" ? t("Manual") : enumLabel(mode);
}

/** A drained node may be healthy, but it serves nobody. */
function healthOf({ health, isDrained }: NodeStatus): string {
  return isDrained && health !== "DOWN" ? "Drained" : health;
}

export function NodeHealth({ node }: { node: NodeStatus }) {
  return <Badge state={healthOf(node)} />;
}

function NodeCard({ node }: { node: NodeStatus }) {
  const isDown = node.health === "DOWN";
  return (
    <a href="#/nodes" class={`card ${toneOf(healthOf(node))}`} data-node={node.name}>
      <span class="title">
        <strong>{node.name}</strong> <NodeHealth node={node} />
      </span>
      <span>
        {[
          node.host,
          node.site,
          node.isLeader && t("Leader"),
          node.role === "witness" && t("Witness"),
          node.vote === "standby" && t("No vote"),
        ]
          .filter(Boolean)
          .join(" · ")}
      </span>
      <span>{[node.state, node.stateReason].filter(Boolean).map(translate).join(": ")}</span>
      <span>{node.reason || (!isDown && t("Sessions: {0}", node.sessions))}</span>
      <span>{capacityText(node.capacity)}</span>
    </a>
  );
}

interface Remote {
  name: string;
  state: string;
  detail: string;
}

function Remotes({
  title,
  link,
  side,
  rows,
}: {
  title: string;
  link: string;
  side: string;
  rows: Remote[];
}) {
  if (!rows.length) return null;
  return (
    <div class={`remotes ${side}`}>
      <h3>{title}</h3>
      {rows.map(({ name, state, detail }) => (
        <a href={link} class={`card ${toneOf(state)}`}>
          <span class="title">
            <strong>{name}</strong> <Badge state={state} />
          </span>
          <span>{detail}</span>
        </a>
      ))}
    </div>
  );
}

export function Topology({ live: { status, kind } }: { live: Live }) {
  const groups = useQuery("GroupService_List", {}, [POLL]).data?.groups ?? [];
  const peers = useQuery("PeerService_List", {}, [POLL]).data?.peers ?? [];
  const telephony =
    useQuery("TelephonyClusterService_List", {}, ["TelephonyCluster"]).data?.objects ?? [];
  const groupOf = (node: NodeStatus) =>
    groups.find((group) => group.nodes.some(({ name }) => name === node.name));
  const cards = (group?: Group) =>
    status.nodes
      .filter((node) => groupOf(node) === group)
      .map((node) => <NodeCard key={node.name} node={node} />);
  return (
    <div class="topology">
      <Remotes
        title={t("Telephony clusters")}
        link="#/objects/telephony"
        side="left"
        rows={telephony.map((c) => ({
          name: c.name,
          state: c.status,
          detail: c.reason || c.address,
        }))}
      />
      <div class="cluster">
        <h3>
          {kind === "telephony" ? t("Telephony cluster") : t("Central cluster")} ·{" "}
          {status.domain}
        </h3>
        {groups.map((group) => (
          <div class="pair">
            <h4>
              {group.name} · {modeText(group.mode)}
            </h4>
            <div>{cards(group)}</div>
          </div>
        ))}
        <div class="single">{cards()}</div>
      </div>
      <Remotes
        title={t("Peers")}
        link="#/peers"
        side="right"
        rows={peers.map((p) => ({
          name: p.name,
          state: p.state,
          detail: p.error || t("Users: {0}", p.userCount),
        }))}
      />
    </div>
  );
}
