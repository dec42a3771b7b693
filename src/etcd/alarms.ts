/** The names of etcd's alarms, and what to do about them. Pure. */

/** Indexed by etcd's AlarmType. */
export const alarmNames: readonly string[] = ['NONE', 'NOSPACE', 'CORRUPT'];

/** Returns the distinct alarms that the errors of a status (`memberID:1 alarm:NOSPACE`) or a /health page (`ALARM NOSPACE`) name. */
export function alarmsIn(texts: readonly string[]): readonly string[] {
  return [...new Set(texts.flatMap((text) => /\b(?:alarm:\s*|ALARM )([A-Z]+)/.exec(text)?.[1] ?? []))];
}

/** Says what these alarms do, and how to disarm them. */
export function alarmAdvice(alarms: readonly string[]): string {
  const remedies = [
    ...(alarms.includes('CORRUPT') ? ['replace the corrupt member, then '] : []),
    ...(alarms.includes('NOSPACE') ? ['raise --quota-backend-bytes or compact and defrag, then '] : []),
  ];
  return `alarm ${alarms.join(', ')}: the cluster refuses writes; ${remedies.join('')}run clusterctl etcdctl alarm disarm`;
}
