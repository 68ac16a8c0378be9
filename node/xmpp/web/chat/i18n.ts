// SPDX-License-Identifier: Apache-2.0
// English texts are their own keys; ko.json has the Korean ones. ko-converse.json fills gaps in
// Converse's own translation.
import { html } from "./converse";
import koConverse from "./ko-converse.json";
import ko from "./ko.json";

export const language = localStorage.getItem("language") ?? (navigator.language.startsWith("ko") ? "ko" : "en");

export function t(text: keyof typeof ko): string {
  return language === "ko" ? ko[text] : text;
}

export function translateConverse(): void {
  const { i18n, sprintf } = converse.env;
  const original = i18n.translate;
  const own = new Map(Object.entries({
    ...(language === "ko" ? koConverse : {}),
    // One name for each state.
    "I am %1$s": "%1$s",
    Online: t("Available"),
    online: t("Available"),
    Busy: t("Do Not Disturb"),
    busy: t("Do Not Disturb"),
    away: t("Away"),
    "Reset Password": t("Change password"),
  }));
  i18n.translate = (text, values = []) => {
    const translation = own.get(text);
    return translation ? sprintf(translation, ...values) : original(text, values);
  };
}

export function languageButton(): unknown {
  const other = language === "ko" ? "en" : "ko";
  const change = () => {
    localStorage.setItem("language", other);
    location.reload();
  };
  return html`<button type="button" class="text-button" lang=${other} @click=${change}>
    ${other === "ko" ? "한국어" : "English"}</button>`;
}
