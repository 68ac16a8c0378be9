// SPDX-License-Identifier: Apache-2.0
// English texts are their own keys; ko.json has the Korean ones. {0} and {1} are arguments.
import ko from "./ko.json";

export type Language = "en" | "ko";

export let language: Language = (
  localStorage.getItem("language") ?? navigator.language
).startsWith("ko")
  ? "ko"
  : "en";
document.documentElement.lang = language;

export function setLanguage(next: Language): void {
  language = document.documentElement.lang = next;
  localStorage.setItem("language", next);
}

/** For dates and numbers: the browser's variant of the language, such as en-GB. */
export function locale(): string {
  return (
    navigator.languages.find(
      (one) => /^[a-z]+(-[A-Z]{2})?$/.test(one) && one.startsWith(language),
    ) ?? language
  );
}

export function t(text: keyof typeof ko, ...values: (string | number)[]): string {
  return (language === "ko" ? ko[text] : text).replace(/\{(\d)\}/g, (_, n: string) =>
    String(values[Number(n)]),
  );
}
