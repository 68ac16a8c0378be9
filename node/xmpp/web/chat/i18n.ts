// SPDX-License-Identifier: Apache-2.0
// English texts are their own keys; {0} and {1} are arguments. Each language is one file of the folder
// `languages`, which is loaded when it is chosen. English has only the texts with plural forms there.
import english from "./languages/en.json";
import type korean from "./languages/ko.json";
import { type Catalog, translate } from "./model/catalog";

declare const LANGUAGES: string[];

export const languages = LANGUAGES;
export let language = "en";
let catalog: Catalog = english;
let wanted = "";

/** Rejects if the file cannot be loaded. */
export async function setLanguage(next: string): Promise<void> {
  wanted = next;
  const loaded =
    next === "en"
      ? english
      : ((await (await fetch(`language-${next}.json`)).json()) as Catalog);
  if (wanted !== next) return;
  catalog = loaded;
  language = document.documentElement.lang = next;
}

/** In that language. */
export function languageName(code: string): string {
  const name = new Intl.DisplayNames(code, { type: "language" }).of(code) ?? code;
  return name.charAt(0).toUpperCase() + name.slice(1);
}

/** For dates and numbers: the browser's variant of the language, such as en-GB. */
export function locale(): string {
  return (
    navigator.languages.find(
      (one) => /^[a-z]+(-[A-Z]{2})?$/.test(one) && one.split("-")[0] === language,
    ) ?? language
  );
}

export function t(text: keyof typeof korean, ...values: (string | number)[]): string {
  return text in catalog
    ? translate(catalog, language, text, values)
    : translate(english, "en", text, values);
}

await setLanguage(
  [localStorage.getItem("language"), ...navigator.languages]
    .map((one) => one?.split("-")[0] ?? "")
    .find((one) => languages.includes(one)) ?? "en",
).catch(() => {});
