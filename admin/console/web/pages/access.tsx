// SPDX-License-Identifier: Apache-2.0
import { ROLES, type Values } from "../core/api";
import { t } from "../core/i18n";
import { Action } from "../ui/action";
import { PagedTable } from "../ui/table";
import { Section } from "../ui/widgets";

function showSecret({ token, certificate, key }: Values) {
  return (
    <>
      <p>{t("Copy this now. It is not shown again.")}</p>
      <code class="token">{[token, certificate, key].join("")}</code>
    </>
  );
}

function Credentials({ service, title }: { service: string; title: string }) {
  const ask = { holder: { "x-required": true }, role: { "x-required": true, "x-choices": ROLES } };
  return (
    <Section title={title} tools={<Action id={`${service}_Create`} name={t("Add")} subject={title} ask={ask} result={showSecret} />}>
      <PagedTable<Values> id={`${service}_List`} list="credentials" topics={["AdminCredential"]} rowKey={(row) => String(row.name)}
        columns={["holder", [t("Role"), (row) => String(row.role) || t("Revoked")], "createdUs", "createdBy", "expiresUs"]}
        actions={({ name, holder, role }) => (
          <Action id={`${service}_Delete`} name={t("Revoke")} subject={String(holder)} values={{ name }} isHidden={!role}
                  look="danger" text={t("This cannot be undone.")} />
        )} />
    </Section>
  );
}

export function Access() {
  return (
    <>
      <Credentials service="ApiTokenService" title={t("API tokens")} />
      <Credentials service="AdminCertificateService" title={t("Administrator certificates")} />
    </>
  );
}
