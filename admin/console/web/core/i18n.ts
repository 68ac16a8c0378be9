// SPDX-License-Identifier: Apache-2.0
// English texts are their own keys; ko.json has the Korean ones. {0} and {1} are arguments.
import ko from "../ko.json";
import { formatAmount, unitsOfField } from "./units";

export type Text = keyof typeof ko;

const korean: Record<string, string | undefined> = ko;
const ACRONYMS =
  /\b(acl|axl|ca|cti|dn|dnd|ha|https|id|ils|im|kms|ldap|oidc|s3|saml|sip|sso|tls|uc|uds|uri|url|uuid|xmpp)(?=s?\b)/g;
/** The durations whose names would be unclear without their unit. */
const DURATION_NAMES = new Map(
  Object.entries({
    expiresSeconds: "expiresAfter",
    pollSeconds: "pollInterval",
    staleSeconds: "staleAfter",
    syncMinutes: "syncInterval",
    takeoverSeconds: "takeoverAfter",
  }),
);

export let language =
  localStorage.getItem("language") ?? (navigator.language.startsWith("ko") ? "ko" : "en");
document.documentElement.lang = language;

export function setLanguage(next: string): void {
  language = document.documentElement.lang = next;
  localStorage.setItem("language", next);
}

/** For words from the server, such as states. Those without a translation stay English. */
export function translate(text: string): string {
  return language === "ko" && Object.hasOwn(korean, text) ? (korean[text] ?? text) : text;
}

export function t(text: Text, ...values: (string | number)[]): string {
  return translate(text).replace(/\{(\d)\}/g, (_, n: string) => String(values[Number(n)]));
}

/** Leaves a name at the start as it is, such as "n1" or "example.com". */
export function capitalize(text: string): string {
  return /^[a-z]+([ ,:]|$)/.test(text) ? text.charAt(0).toUpperCase() + text.slice(1) : text;
}

/** "bindDn" is "Bind DN", "isDefault" is "Default", and "createdUs" is "Created". */
export function label(field: string): string {
  const words = (DURATION_NAMES.get(field) ?? field)
    .replace(/(Us|Seconds|Minutes)$/, "")
    .replace(/[A-Z]/g, (c) => ` ${c.toLowerCase()}`)
    .replace(/^is /, "");
  return translate(capitalize(words.replace(ACRONYMS, (word) => word.toUpperCase())));
}

/** "ACTIVE_STANDBY" is "Active standby". */
export function enumLabel(value: string): string {
  return translate(capitalize(value.toLowerCase().replaceAll("_", " ")));
}

export function formatTime(us: string): string {
  const options = { dateStyle: "medium", timeStyle: "medium" } as const;
  return Number(us) ? new Date(Number(us) / 1000).toLocaleString(language, options) : "";
}

export function formatCount(count: number | string): string {
  return Number(count).toLocaleString(language);
}

/** The value of a field of any message, as text. */
export function formatValue(field: string, value: unknown): string {
  if (Array.isArray(value)) return value.join(", ");
  if (typeof value === "boolean") return value ? t("Yes") : t("No");
  const text = typeof value === "string" || typeof value === "number" ? String(value) : "";
  const units = unitsOfField(field);
  if (units && text) return formatAmount(Number(text), units, language);
  return field.endsWith("Us") ? formatTime(text) : text;
}
