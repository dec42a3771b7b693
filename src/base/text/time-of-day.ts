/** Formats a Unix time in the local time zone. */

/** Returns `14:03:27`, for example. */
export function timeOfDay(unixMs: number): string {
  const time = new Date(unixMs);
  return [time.getHours(), time.getMinutes(), time.getSeconds()].map((part) => String(part).padStart(2, '0')).join(':');
}

/** Returns `14:03:27.051`, for example. */
export function exactTimeOfDay(unixMs: number): string {
  return `${timeOfDay(unixMs)}.${String(new Date(unixMs).getMilliseconds()).padStart(3, '0')}`;
}
