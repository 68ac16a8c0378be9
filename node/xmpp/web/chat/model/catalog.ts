// SPDX-License-Identifier: Apache-2.0
// A language's texts, by their English form.

/** A text with plural forms (CLDR) chooses one by its first number. */
export type Catalog = Record<string, string | Partial<Record<Intl.LDMLPluralRule, string>>>;

export function translate(
  catalog: Catalog,
  language: string,
  text: string,
  values: (string | number)[],
): string {
  const entry = catalog[text] ?? text;
  const count = values.find((one) => typeof one === "number") ?? 0;
  const chosen =
    typeof entry === "string"
      ? entry
      : (entry[new Intl.PluralRules(language).select(count)] ?? entry.other ?? text);
  return chosen.replace(/\{(\d)\}/g, (_, n: string) => String(values[Number(n)]));
}
