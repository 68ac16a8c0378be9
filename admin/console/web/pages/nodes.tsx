// SPDX-License-Identifier: Apache-2.0
import type { Values } from "../core/api";
import { enumLabel, formatTime, label, t, translate } from "../core/i18n";
import { POLL, type Live } from "../core/live";
import type { Group, NodeStatus, Peer } from "../core/types";
import { Action } from "../ui/action";
import { PagedTable, Table, type Column } from "../ui/table";
import { Section } from "../ui/widgets";

function showToken({ token, address, addresses, expiresUs }: Values) {
  return (
    <>
      <p>{t("Enter this token and the address {0} on the other side before {1}.",
            String(address ?? addresses), formatTime(String(expiresUs)))}</p>
      <code class="token">{String(token)}</code>
    </>
  );
}

export function NodeToken() {
  return <Action id="NodeService_CreateToken" name={t("Create join token")} result={showToken}
                 text={t("Whoever has the token can join one node, which receives all data.")} />;
}

export function AddGroup() {
  return <Action id="GroupService_Create" name={t("Add")} subject={t("Redundancy group")}
                 ask={["name", "nodes", "mode", "ha", "fallbackSeconds"]} />;
}

function Orders({ node }: { node: NodeStatus }) {
  const order = (value: string, name: string, text: string, isShown: boolean) => (
    <Action id="NodeService_Order" name={name} subject={node.name} text={text} isHidden={!isShown}
            values={{ name: node.name, order: value }} />
  );
  const isServing = node.role !== "witness" && !node.isAway;
  return (
    <>
      {order("FAILOVER", t("Fail over"), t("Its users move to the other node of its group."), isServing && !!node.group)}
      {order("DRAIN", t("Drain"), t("Its users move to the other nodes."), isServing)}
      {order("FALLBACK", t("Fall back"), t("Its users return to this node."), node.isAway)}
      {order("RECOVER", t("Recover"), t("The failed transition is tried again."), /Failed Mode|Critical Services|Affected Services/.test(node.state))}
      <Action id="NodeService_Remove" name={t("Remove")} subject={node.name} look="danger" values={{ name: node.name }}
              text={t("This cannot be undone.")} />
    </>
  );
}

function words(field: string): Column<Values> {
  return [label(field), (row) => translate(String(row[field]))];
}

function Rebalance({ group }: { group?: string }) {
  return <Action id="BulkService_RebalanceUsers" name={t("Rebalance users")} subject={group} values={{ group }}
                 ask={["dryRun", "includeUnassigned"]} text={t("Users get their home nodes by the group's mode. Nobody is logged out.")}
                 result={({ name }) => <p><a href="#/jobs">{t("Show the job")}</a> {String(name)}</p>} />;
}

export function Nodes({ live }: { live: Live }) {
  return (
    <>
      <Section title={t("Nodes")} command="node list" tools={<NodeToken />}>
        <Table rows={live.status.nodes} rowKey={(node) => node.name} actions={(node) => <Orders node={node} />}
               columns={["name", "health", [t("Role"), (node) => (node.isLeader ? t("Leader") : enumLabel(node.role))], "state",
                         [t("Reason"), (node) => node.reason || translate(node.stateReason)],
                         "sessions", "trailsBy", "address", "version"]} />
      </Section>
      <Section title={t("Redundancy groups")} command="group list" tools={<><Rebalance /><AddGroup /></>}>
        <PagedTable<Group> id="GroupService_List" list="groups" topics={[POLL]} rowKey={(group) => group.name}
          columns={["name", [t("Nodes"), (group) => group.nodes.map((node) => node.name).join(", ")],
                    [t("Mode"), (group) => enumLabel(group.mode)], "isHa"]}
          actions={({ name, mode, isHa }) => (
            <>
              <Action id="GroupService_Change" name={t("Edit")} subject={name} values={{ name }}
                      ask={["mode", "ha", "fallbackSeconds"]} initial={{ mode, ha: isHa ? "ON" : "OFF" }} />
              <Rebalance group={name} />
              <Action id="GroupService_Remove" name={t("Remove")} subject={name} values={{ name }} look="danger" />
            </>
          )} />
      </Section>
      <Section title={t("State changes")}>
        <PagedTable<Values> id="NodeService_ListEvents" values={{ pageSize: 10 }} list="events" topics={[POLL]}
                            columns={["timeUs", "node", words("from"), words("to"), words("reason"), "by"]} />
      </Section>
    </>
  );
}

function Federation() {
  return (
    <Section title={t("XMPP federation")} command="federation list">
      <PagedTable<Values> id="FederationService_List" list="streams" topics={[POLL]}
        rowKey={(stream) => `${String(stream.remoteDomain)} ${String(stream.localDomain)}`}
        columns={["remoteDomain", "localDomain", "state", "authentication", "waiting", "error"]} />
    </Section>
  );
}

export function Peers() {
  return <><PeerClusters /><Federation /></>;
}

function PeerClusters() {
  const tools = (
    <>
      <Action id="PeerService_CreateToken" name={t("Create peering token")} ask={["name"]} result={showToken} />
      <Action id="PeerService_Add" name={t("Add")} look="primary" ask={["address", "token", "name"]} />
    </>
  );
  return (
    <Section title={t("Peer clusters")} command="peer list" tools={tools}>
      <PagedTable<Peer & Values> id="PeerService_List" list="peers" topics={[POLL]} rowKey={(peer) => peer.name}
        columns={["name", "state", "error", "domains", "userCount", "queueDepth", "syncedUs"]}
        actions={({ name }) => (
          <>
            <Action id="PeerService_Sync" name={t("Sync")} subject={name} values={{ name }} />
            <Action id="PeerService_Remove" name={t("Remove")} subject={name} values={{ name }} look="danger"
                    text={t("This cannot be undone.")} />
          </>
        )} />
    </Section>
  );
}
