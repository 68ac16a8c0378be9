// SPDX-License-Identifier: Apache-2.0
// Durations and sizes, as a number and a unit.

export interface Unit {
  /** As a setting's value has it. */
  suffix: string;
  factor: number;
  /** For Intl.NumberFormat. */
  name?: string;
}

/** Both lists begin with the largest unit. */
export const DURATIONS: Unit[] = [
  { suffix: "d", factor: 86400, name: "day" },
  { suffix: "h", factor: 3600, name: "hour" },
  { suffix: "m", factor: 60, name: "minute" },
  { suffix: "s", factor: 1, name: "second" },
];
export const SIZES: Unit[] = [
  { suffix: "GiB", factor: 2 ** 30 },
  { suffix: "MiB", factor: 2 ** 20 },
  { suffix: "KiB", factor: 2 ** 10 },
  { suffix: "", factor: 1, name: "byte" },
];

/** The units of a field whose name ends in Seconds or Minutes, with factors in that unit. */
export function unitsOfField(field: string): Unit[] | undefined {
  const base = /[sS]econds$/.test(field) ? 1 : field.endsWith("Minutes") ? 60 : 0;
  return base
    ? DURATIONS.filter(({ factor }) => factor >= base).map((unit) => ({
        ...unit,
        factor: unit.factor / base,
      }))
    : undefined;
}

/** The units of a setting whose range is "30s..1h" or "0..10GiB". */
export function unitsOfRange(range: string): Unit[] | undefined {
  return /\.\.\d+[dhms]$/.test(range)
    ? DURATIONS
    : /\.\.\d+.iB$/.test(range)
      ? SIZES
      : undefined;
}

/** The largest unit that gives a whole number. */
export function unitFor(amount: number, units: Unit[]): Unit {
  return units.find(({ factor }) => amount !== 0 && amount % factor === 0) ?? units.at(-1)!;
}

/** NaN unless the text is a whole number with one of the suffixes. */
export function parseAmount(text: string, units: Unit[]): number {
  const [, digits, suffix] = /^(\d+)(\D*)$/.exec(text) ?? [];
  return Number(digits) * (units.find((unit) => unit.suffix === suffix)?.factor ?? NaN);
}

function parts(
  count: number,
  { name, suffix }: Unit,
  language: string,
): Intl.NumberFormatPart[] {
  if (name)
    return new Intl.NumberFormat(language, {
      style: "unit",
      unit: name,
      unitDisplay: "long",
    }).formatToParts(count);
  return [
    { type: "literal", value: `${count.toLocaleString(language)} ` },
    { type: "unit", value: suffix },
  ];
}

export function formatAmount(amount: number, units: Unit[], language: string): string {
  const unit = unitFor(amount, units);
  return parts(amount / unit.factor, unit, language)
    .map(({ value }) => value)
    .join("");
}

export function formatUnit(unit: Unit, language: string): string {
  return parts(2, unit, language).find(({ type }) => type === "unit")?.value ?? unit.suffix;
}

export function formatSize(bytes: string): string {
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(
    Math.floor(Math.log2(Math.max(Number(bytes), 1)) / 10),
    units.length - 1,
  );
  return `${(Number(bytes) / 1024 ** power).toFixed(power ? 1 : 0)} ${units[power] ?? ""}`;
}
