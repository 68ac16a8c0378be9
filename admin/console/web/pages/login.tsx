// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { request, type Problem } from "../core/api";
import { t } from "../core/i18n";
import { useQuery } from "../core/live";
import type { Identity, LoginRequestInput } from "../core/messages";
import { ProblemNotice } from "../ui/widgets";

const VERIFIER = "ssoVerifier";

const focus = (input: HTMLInputElement | null) => input?.focus();

function logIn(fields: LoginRequestInput): Promise<Response> {
  return request("/v1/auth:login", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(fields),
  });
}

function base64url(bytes: Uint8Array): string {
  return btoa(String.fromCharCode(...bytes))
    .replaceAll("+", "-")
    .replaceAll("/", "_")
    .replaceAll("=", "");
}

/** With PKCE (RFC 7636), so that only this tab can redeem the code. */
async function beginSingleSignOn(url: string): Promise<void> {
  const verifier = base64url(crypto.getRandomValues(new Uint8Array(32)));
  const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier));
  sessionStorage.setItem(VERIFIER, verifier);
  location.assign(
    `${url}?console=${encodeURIComponent(location.origin)}&code_challenge=${base64url(new Uint8Array(hash))}`,
  );
}

/** Redeems the code that single sign-on has put into the address, if there is one. */
export async function finishSingleSignOn(): Promise<void> {
  const ssoToken = /^#sso=(.+)/.exec(location.hash)?.[1],
    ssoSecret = sessionStorage.getItem(VERIFIER) ?? "";
  if (!ssoToken) return;
  history.replaceState(null, "", "/");
  sessionStorage.removeItem(VERIFIER);
  await logIn({ ssoToken, ssoSecret });
}

export function Login({
  done,
  refusal,
}: {
  done: (identity: Identity) => void;
  refusal?: Problem;
}) {
  const [state, setState] = useState<{ isBusy?: boolean; problem?: Problem }>({
    problem: refusal,
  });
  const [isRecovery, setRecovery] = useState(location.hash === "#recovery");
  const [needsCode, setNeedsCode] = useState(false);
  const options = useQuery("AuthService_GetOptions", { host: location.hostname }, []).data;
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setState({ isBusy: true });
    logIn(Object.fromEntries(new FormData(event.target as HTMLFormElement)))
      .then(async (response) => done((await response.json()) as Identity))
      .catch((problem: Problem) => {
        const isAsked = problem.code === "FAILED_PRECONDITION" && !needsCode;
        if (isAsked) setNeedsCode(true);
        setState(isAsked ? {} : { problem });
      });
  };
  if (options?.ssoUrl && !(isRecovery && options.recoveryLogin)) {
    return (
      <main class="login">
        <form>
          <h1>{t("Log in")}</h1>
          <ProblemNotice problem={state.problem} />
          <button
            type="button"
            class="primary"
            onClick={() => void beginSingleSignOn(options.ssoUrl)}
          >
            {t("Log in by single sign-on")}
          </button>
          {options.recoveryLogin && (
            <button type="button" class="link" onClick={() => setRecovery(true)}>
              {t("Recovery login")}
            </button>
          )}
        </form>
      </main>
    );
  }
  return (
    <main class="login">
      <form onSubmit={submit}>
        <h1>{options?.ssoUrl ? t("Recovery login") : t("Log in")}</h1>
        <label>
          {t("User")}
          <input name="user" autocomplete="username" autofocus required />
        </label>
        <label>
          {t("Password")}
          <input name="password" type="password" autocomplete="current-password" required />
        </label>
        {needsCode && (
          <label>
            {t("Code of your authenticator app, or a recovery code")}
            <input name="code" autocomplete="one-time-code" ref={focus} required />
          </label>
        )}
        <ProblemNotice problem={state.problem} />
        <button type="submit" class="primary" disabled={state.isBusy}>
          {t("Log in")}
        </button>
        <small>
          {t(
            "A node without a cluster has no users yet: open it with an administrator's client certificate.",
          )}
        </small>
      </form>
    </main>
  );
}
