// SPDX-License-Identifier: Apache-2.0
import { kindOf } from "../core/api";
import { t } from "../core/i18n";
import { POLL } from "../core/live";
import type { IlsClusterStatus } from "../core/messages";
import { Action } from "../ui/action";
import { ListTable } from "../ui/table";
import { Section } from "../ui/widgets";
import { Collection, Singleton } from "./objects";

export function Ils() {
  const remove = ({ clusterId, status }: IlsClusterStatus) => (
    <Action
      id="IlsClusterService_Remove"
      name={t("Remove")}
      subject={clusterId}
      values={{ name: clusterId }}
      look="danger"
      isHidden={status !== "Unreachable"}
      text={t("Its users can no longer be looked up from here, until it registers again.")}
    />
  );
  return (
    <>
      <Section
        title={t("ILS clusters")}
        command="ils status"
        tools={
          <Action
            id="IlsClusterService_Sync"
            name={t("Sync")}
            text={t("Exchanges data with the other clusters now.")}
          />
        }
      >
        <ListTable
          id="IlsClusterService_List"
          list="clusters"
          topics={[POLL]}
          rowKey={(row) => row.clusterId}
          columns={[
            "clusterId",
            "role",
            "hub",
            "status",
            "addresses",
            "userCount",
            "lastContactUs",
            "reason",
          ]}
          actions={remove}
          empty={t("This cluster is in no ILS network. Make it a hub or a spoke below.")}
        />
      </Section>
      <Singleton kind={kindOf("ils")} />
      <Collection kind={kindOf("remotecluster")} />
    </>
  );
}
