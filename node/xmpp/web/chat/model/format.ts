// SPDX-License-Identifier: Apache-2.0
// Dates, sizes and initials as people write them.

const formats = new Map<string, Intl.DateTimeFormat>();

function format(time: number, locale: string, options: Intl.DateTimeFormatOptions): string {
  const key = locale + JSON.stringify(options);
  if (!formats.has(key)) formats.set(key, new Intl.DateTimeFormat(locale, options));
  return formats.get(key)!.format(time);
}

/** Calendar days in the local time zone. */
export function daysBetween(earlier: number, later: number): number {
  return Math.round(
    (new Date(later).setHours(12, 0, 0, 0) - new Date(earlier).setHours(12, 0, 0, 0)) /
      86_400_000,
  );
}

function relativeDay(days: number, locale: string): string {
  const text = new Intl.RelativeTimeFormat(locale, { numeric: "auto" }).format(-days, "day");
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function clockTime(time: number, locale: string): string {
  return format(time, locale, { timeStyle: "short" });
}

export function fullTime(time: number, locale: string): string {
  return format(time, locale, { dateStyle: "medium", timeStyle: "short" });
}

export function dayHeading(time: number, now: number, locale: string): string {
  const days = daysBetween(time, now);
  return days === 0 || days === 1
    ? relativeDay(days, locale)
    : format(time, locale, { dateStyle: "full" });
}

/** For the list of conversations: the shorter, the more recent. */
export function shortTime(time: number, now: number, locale: string): string {
  const days = daysBetween(time, now);
  if (days <= 0) return clockTime(time, locale);
  if (days === 1) return relativeDay(days, locale);
  return format(
    time,
    locale,
    days < 7
      ? { weekday: "short" }
      : days < 300
        ? { month: "short", day: "numeric" }
        : { dateStyle: "short" },
  );
}

export function fileSize(bytes: number, locale: string): string {
  const power = Math.min(3, Math.floor(Math.log10(Math.max(bytes, 1)) / 3));
  const value = bytes / 1000 ** power;
  return `${value.toLocaleString(locale, { maximumFractionDigits: value < 10 ? 1 : 0 })} ${["B", "kB", "MB", "GB"][power]}`;
}

/** The first letters of the first and last word; of a Korean name, the given name. */
/** A guest's nickname, for a place that has a label "Guest". */
export function withoutMark(nick: string): string {
  return nick.replace(/ \(guest\)$/, "");
}

export function initials(name: string): string {
  if (/^[가-힣] ?[가-힣]{1,3}$/.test(name)) return name.slice(-2).trim();
  const letters = name
    .replace(/@.*/, "")
    .split(/[\s._-]+/)
    .map((word) => /^[\p{L}\p{N}]/u.exec(word)?.[0])
    .filter(Boolean);
  return `${letters[0] ?? "?"}${letters.length > 1 ? letters.at(-1) : ""}`.toUpperCase();
}

/** The same for the same text: from 0 to count - 1. */
export function colorIndex(text: string, count: number): number {
  let hash = 2166136261;
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 16777619);
  return (hash >>> 8) % count;
}

/** RFC 3966. The trunk prefix in "+49 (0)30" is not dialled. */
export function telUrl(number: string): string {
  return `tel:${number
    .replace(/^(\+\d+) ?\(0\)/, "$1")
    .replace(/[^\d+*#]/g, "")
    .replaceAll("#", "%23")}`;
}

/** Percent-encoding may be cut inside a character. */
export function decodeIfValid(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

export function fileNameOf(url: string): string {
  return decodeIfValid(url.replace(/[?#].*/, "").replace(/.*\//, ""));
}

/** With its links as a search reads them. */
export function decodeLinks(text: string): string {
  return text.replace(/https?:\/\/\S+/g, decodeIfValid);
}

/** The beginning, of at most `max` UTF-16 units. It ends with a whole character. */
export function cut(text: string, max: number): string {
  return text.length <= max
    ? text
    : text.slice(
        0,
        new Intl.Segmenter().segment(text.slice(0, max + 2)).containing(max)!.index,
      );
}
