/** Formats sizes for people. Pure. */
const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'] as const;

/** Formats a size as etcd does, in powers of 1000 with two digits. A negative one, such as that of no quota, is taken as unsigned. */
export function humanBytes(size: number): string {
  const bytes = size < 0 ? 2 ** 64 + size : size;
  const power = Math.max(
    0,
    units.findLastIndex((_, exponent) => bytes >= 1_000 ** exponent),
  );
  const tenths = Math.round((bytes / 1_000 ** power) * 10);
  // A half is rounded to the even number, so that 20480 bytes are 20 kB.
  const whole = Math.round((tenths % 20 === 5 ? tenths - 1 : tenths) / 10);
  return `${power > 0 && tenths < 100 ? (tenths / 10).toFixed(1) : whole} ${units[power]}`;
}
