// SPDX-License-Identifier: Apache-2.0
// The user's quiet hours. quiet_hours.c applies the same rule to push notifications.

export interface QuietHours {
  /** Minutes of each day, perhaps across midnight. Equal: none. */
  from: number;
  to: number;
  /** The digits of whole days, where 0 is Sunday. */
  days: string;
  zone: string;
}

const DAYS = ["Sun", "Mon", "Tue", "Wed", "Thu", "Fri", "Sat"];

export function isQuiet({ from, to, days, zone }: QuietHours, now: number): boolean {
  if (from === to && !days) return false;
  const [day = "", hours, minutes] = new Date(now)
    .toLocaleString("en-US", {
      timeZone: zone,
      weekday: "short",
      hour: "numeric",
      minute: "numeric",
      hourCycle: "h23",
    })
    .split(/\W+/);
  const minute = Number(hours) * 60 + Number(minutes);
  return (
    days.includes(String(DAYS.indexOf(day))) ||
    (from <= to ? minute >= from && minute < to : minute >= from || minute < to)
  );
}
