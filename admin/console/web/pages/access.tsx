// SPDX-License-Identifier: Apache-2.0
import { call, ROLES } from "../core/api";
import { download } from "../core/download";
import { t } from "../core/i18n";
import type { AdminCredential, CreateApiTokenRequestInput } from "../core/messages";
import { Action, type Ask } from "../ui/action";
import { ListTable } from "../ui/table";
import { CopyButton, Section } from "../ui/widgets";

const DAY_SECONDS = 86400;

function showSecret({ holder, token, certificate, key }: AdminCredential) {
  const secret = [token, certificate, key].join("");
  return (
    <>
      <p>{t("Copy this now. It is not shown again.")}</p>
      <div class="tools">
        <CopyButton text={secret} />
        <button onClick={() => download(`${holder}.${token ? "token" : "pem"}`, secret)}>
          {t("Download")}
        </button>
      </div>
      <code class="token">{secret}</code>
    </>
  );
}

type CredentialForm = Pick<CreateApiTokenRequestInput, "holder" | "role"> & {
  validDays?: number;
};

interface CredentialsProps {
  service: "ApiTokenService" | "AdminCertificateService";
  title: string;
  command: string;
  roles: string[];
  days: number;
  empty: string;
}

function Credentials({ service, title, command, roles, days, empty }: CredentialsProps) {
  const ask: Ask<CredentialForm> = {
    holder: {
      "x-required": true,
      description: t("Who or what uses it. The audit trail shows this name."),
    },
    role: { "x-required": true, "x-choices": roles },
    validDays: {
      type: "integer",
      title: t("Valid for (days)"),
      default: days,
      minimum: 1,
      "x-required": true,
    },
  };
  const add = ({ validDays = days, ...edited }: CredentialForm) =>
    call(`${service}_Create`, { ...edited, validSeconds: String(validDays * DAY_SECONDS) });
  return (
    <Section
      title={title}
      command={command}
      tools={
        <Action
          id={`${service}_Create`}
          name={t("Add")}
          subject={title}
          ask={ask}
          submit={add}
          result={showSecret}
        />
      }
    >
      <ListTable
        id={`${service}_List`}
        list="credentials"
        topics={["AdminCredential"]}
        rowKey={(row) => row.name}
        empty={empty}
        columns={[
          "holder",
          [t("Role"), (row) => row.role || t("Revoked")],
          "createdUs",
          "createdBy",
          "expiresUs",
        ]}
        actions={({ name, holder, role }) => (
          <Action
            id={`${service}_Delete`}
            name={t("Revoke")}
            subject={holder}
            values={{ name }}
            isHidden={!role}
            look="danger"
            text={t("Its next request is refused, on every node. The holder needs a new one.")}
          />
        )}
      />
    </Section>
  );
}

export function Access() {
  return (
    <>
      <Credentials
        service="ApiTokenService"
        title={t("API tokens")}
        command="apitoken list"
        roles={["sender", "presence", "scim", ...ROLES]}
        days={90}
        empty={t("There is none. Add a token for each script or monitoring system.")}
      />
      <Credentials
        service="AdminCertificateService"
        title={t("Administrator certificates")}
        command="admincert list"
        roles={ROLES}
        days={365}
        empty={t(
          "There is none. Add a certificate for Prometheus, or for a browser that logs in without a password.",
        )}
      />
    </>
  );
}
