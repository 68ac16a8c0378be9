// SPDX-License-Identifier: Apache-2.0
import { kindOf, type Values } from "../core/api";
import { t } from "../core/i18n";
import { POLL, type Live } from "../core/live";
import { Action } from "../ui/action";
import { PagedTable } from "../ui/table";
import { Section } from "../ui/widgets";
import { Collection, Singleton } from "./objects";

interface IlsCluster extends Values {
  clusterId: string;
  status: string;
}

export function Ils({ live }: { live: Live }) {
  if (live.kind === "central") {
    return (
      <>
        <p class="muted">{t("ILS runs between telephony clusters. Add a hub here, and the other clusters are learned from it.")}</p>
        <Collection kind={kindOf("telephony")} />
      </>
    );
  }
  const remove = ({ clusterId, status }: IlsCluster) => (
    <Action id="IlsClusterService_Remove" name={t("Remove")} subject={clusterId} values={{ name: clusterId }} look="danger"
            isHidden={status !== "Unreachable"} text={t("This cannot be undone.")} />
  );
  return (
    <>
      <Section title={t("ILS clusters")} command="ils status" tools={<Action id="IlsClusterService_Sync" name={t("Sync")} />}>
        <PagedTable<IlsCluster> id="IlsClusterService_List" list="clusters" topics={[POLL]} rowKey={(row) => row.clusterId}
          columns={["clusterId", "role", "hub", "status", "addresses", "userCount", "lastContactUs", "reason"]} actions={remove} />
      </Section>
      <Singleton kind={kindOf("ils")} />
      <Collection kind={kindOf("remotecluster")} />
    </>
  );
}
