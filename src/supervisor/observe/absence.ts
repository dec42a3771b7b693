/** Says which members the active faults have taken out of their cluster. Pure. */

interface ActiveFault {
  readonly type?: string;
  readonly targets: readonly string[];
}

/** Returns the members that stay removed until their fault is healed. Their processes may still run. */
export function removedBy(faults: readonly ActiveFault[]): readonly string[] {
  return faults.flatMap(({ type, targets }) => (type === 'remove' ? targets : []));
}

/** Returns the removed members, and the members that `replace` is removing or adding again. */
export function absentUnder(faults: readonly ActiveFault[]): readonly string[] {
  const replaced = faults.flatMap(({ type, targets }) => (type === 'replace' ? targets : []));
  return [...removedBy(faults), ...replaced];
}
