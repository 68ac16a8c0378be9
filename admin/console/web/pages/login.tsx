// SPDX-License-Identifier: Apache-2.0
import { useState } from "preact/hooks";
import { request, type Identity, type Problem } from "../core/api";
import { t } from "../core/i18n";
import { ProblemNotice } from "../ui/widgets";

export function Login({ done }: { done: (identity: Identity) => void }) {
  const [state, setState] = useState<{ isBusy?: boolean; problem?: Problem }>({});
  const submit = (event: SubmitEvent) => {
    event.preventDefault();
    setState({ isBusy: true });
    const body = JSON.stringify(Object.fromEntries(new FormData(event.target as HTMLFormElement)));
    request("/v1/auth:login", { method: "POST", headers: { "content-type": "application/json" }, body })
      .then(async (response) => done((await response.json()) as Identity))
      .catch((problem: Problem) => setState({ problem }));
  };
  return (
    <main class="login">
      <form onSubmit={submit}>
        <h1>{t("Log in")}</h1>
        <label>{t("User")}<input name="user" autocomplete="username" autofocus required /></label>
        <label>{t("Password")}<input name="password" type="password" autocomplete="current-password" required /></label>
        <ProblemNotice problem={state.problem} />
        <button type="submit" class="primary" disabled={state.isBusy}>{t("Log in")}</button>
        <small>{t("A node without a cluster has no users yet: open it with an administrator's client certificate.")}</small>
      </form>
    </main>
  );
}
