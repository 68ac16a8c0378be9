// SPDX-License-Identifier: Apache-2.0
// Replaces Converse's password form, which does not ask for the current password and does not
// know the home cluster.
import { type Account, Refused } from "./account";
import { type Core, html } from "./converse";
import { t } from "./i18n";
import { changePassword } from "./uds";

/** changed: gets each attempt, because the server ends the sessions of the user as it succeeds. */
export function definePasswordForm(core: Core, account: Account, changed: (change: Promise<void>) => void): void {
  core.api.elements.define("converse-change-password-form", class extends core.exports.CustomElement {
    problem = "";

    async submit(event: SubmitEvent) {
      event.preventDefault();
      const [current, next, repeated] = [...this.querySelectorAll("input")].map((input) => input.value);
      try {
        if (next !== repeated) throw new Refused(t("The new passwords differ."));
        const change = changePassword(account.home!, current!, next!);
        changed(change);
        await change;
      } catch (error) {
        this.problem = error instanceof Refused ? error.message : t("The server cannot be reached. Try again.");
        this.requestUpdate();
      }
    }

    override render() {
      if (!account.home || !account.canChangePassword)
        return html`<p>${t("Your password is managed by your organization and cannot be changed here.")}</p>`;
      const field = (label: string, autocomplete: string) => html`<label class="form-label d-block mb-3">${label}
        <input type="password" class="form-control" autocomplete=${autocomplete} required></label>`;
      return html`<form class="converse-form" @submit=${(event: SubmitEvent) => this.submit(event)}>
        ${this.problem && html`<div class="alert alert-danger" role="alert">${this.problem}</div>`}
        ${field(t("Current password"), "current-password")}
        ${field(t("New password"), "new-password")}
        ${field(t("Repeat the new password"), "new-password")}
        <button type="submit" class="btn btn-primary">${t("Change password")}</button></form>`;
    }
  });
}
