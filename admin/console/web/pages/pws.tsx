// SPDX-License-Identifier: Apache-2.0
// The Presence Web Service.
import { useState } from "preact/hooks";
import { t } from "../core/i18n";
import { POLL, useQuery } from "../core/live";
import type { PwsSession } from "../core/messages";
import { Action } from "../ui/action";
import { Table } from "../ui/table";
import { Loaded, Search, Section } from "../ui/widgets";

function Omitted({ count, total }: { count: number; total: number }) {
  return total > count ? (
    <p class="muted">{t("Only {0} of {1} are shown.", count, total)}</p>
  ) : null;
}

export function Applications() {
  const [name, setName] = useState("");
  const query = useQuery("PwsService_GetStatus", { name }, [POLL]);
  const logOut = ({ application, user }: PwsSession) => (
    <Action
      id="PwsService_Logout"
      name={t("Log out")}
      look="danger"
      subject={user || application}
      values={{ application, user }}
      text={t("Its endpoints, subscriptions and presence end too.")}
    />
  );
  return (
    <>
      <Section
        title={t("Sessions")}
        command="pws sessions"
        tools={<Search name={t("Application or user")} search={setName} />}
      >
        <Loaded query={query}>
          {({ sessions, sessionCount }) => (
            <>
              <Table
                rows={sessions}
                columns={["application", "user", "expiresSeconds"]}
                actions={logOut}
                empty={t(
                  "No application is logged in. Add an application user with the role presence-api for each.",
                )}
                rowKey={({ application, user }) => `${application} ${user}`}
              />
              <Omitted count={sessions.length} total={sessionCount} />
            </>
          )}
        </Loaded>
      </Section>
      <Section title={t("Endpoints")} command="pws endpoints">
        <Loaded query={query}>
          {({ endpoints }) => (
            <Table
              rows={endpoints}
              columns={["id", "application", "url", "expiresSeconds", "state", "error"]}
              empty={t("No application has registered a URL for notifications.")}
            />
          )}
        </Loaded>
      </Section>
      <Section title={t("Subscriptions")} command="pws subscriptions">
        <Loaded query={query}>
          {({ subscriptions, subscriptionCount }) => (
            <>
              <Table
                rows={subscriptions}
                columns={[
                  "id",
                  "application",
                  "user",
                  "endpoint",
                  "contacts",
                  "expiresSeconds",
                  "node",
                ]}
                empty={t("No application has subscribed to presence.")}
              />
              <Omitted count={subscriptions.length} total={subscriptionCount} />
            </>
          )}
        </Loaded>
      </Section>
    </>
  );
}
