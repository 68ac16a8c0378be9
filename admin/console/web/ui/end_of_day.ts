// SPDX-License-Identifier: Apache-2.0

/** The end of a date field's day, in the browser's time zone, as the API's microseconds. */
export function endOfDay(day: string): string {
  const end = new Date(`${day}T00:00`);
  end.setDate(end.getDate() + 1);
  return String(end.getTime() * 1000);
}
