// SPDX-License-Identifier: Apache-2.0
import { kindOf } from "../core/api";
import { t } from "../core/i18n";
import { POLL, useQuery } from "../core/live";
import type { SsoMetadata } from "../core/messages";
import { Action } from "../ui/action";
import { Badge, Loaded, Section } from "../ui/widgets";
import { Collection, Singleton } from "./objects";

function TestProgress({ provider, url }: { provider: string; url: string }) {
  const query = useQuery("SsoService_GetTest", { provider }, [POLL]);
  return (
    <Loaded query={query}>
      {({ state, user, reason, attributes }) => (
        <>
          {state === "waiting" && (
            <p>
              <a href={url} target="_blank" rel="noreferrer">
                {t("Log in at the provider")}
              </a>
            </p>
          )}
          <p>
            <Badge state={state} /> {user} {reason}
          </p>
          {attributes.split("\n").map((line) => (
            <div>
              <small>{line}</small>
            </div>
          ))}
        </>
      )}
    </Loaded>
  );
}

function showRegistration({ entityId, metadata, redirectUris, logoutUris }: SsoMetadata) {
  const file = `data:application/samlmetadata+xml,${encodeURIComponent(metadata)}`;
  return (
    <>
      <p>
        <a href={file} download="presenced-sp.xml">
          {t("Download the SAML metadata")}
        </a>{" "}
        <code>{entityId}</code>
      </p>
      <p>{t("Redirect URIs for OpenID Connect")}</p>
      {redirectUris.map((uri) => (
        <code class="token">{uri}</code>
      ))}
      <p>{t("URIs for its back-channel logout")}</p>
      {logoutUris.map((uri) => (
        <code class="token">{uri}</code>
      ))}
    </>
  );
}

export function SingleSignOn() {
  const test = (provider: string) => (
    <Action
      id="SsoService_StartTest"
      name={t("Test")}
      subject={provider}
      values={{ provider }}
      text={t("A test login issues no token and works while single sign-on is off.")}
      result={({ url }) => <TestProgress provider={provider} url={url} />}
    />
  );
  return (
    <>
      <Section
        title={t("Service provider")}
        command="sso metadata"
        tools={
          <Action id="SsoService_ExportMetadata" name={t("Export")} result={showRegistration} />
        }
      >
        <p class="muted">
          {t(
            "Register this cluster at the provider, add the provider here, test it, and then select it below.",
          )}
        </p>
      </Section>
      <Collection kind={kindOf("idp")} extraActions={({ name }) => test(name)} />
      <Singleton kind={kindOf("sso")} />
    </>
  );
}
