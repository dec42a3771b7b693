/** Compares an export with the one that it replaces, which may be running and have data. Pure. */
import type { ExportFile } from './application.ts';
import { minorVersionOf } from './engine.ts';

type Files = readonly ExportFile[];

/** Matches the value of `--initial-cluster` or its variable, however a format quotes it. */
const initialCluster = /initial[-_]cluster(?:[\s='"\\]|&\w+;|<\/key>|<string>)+([\w.-]+=\w+:\/\/[^\s'"\\&<]+)/gi;

/**
 * Returns why the new files must not run on the data of the earlier ones, or null if they may. A member with data ignores
 * `--initial-cluster`, while those without data found a cluster from it. Both clusters would look healthy.
 */
export function membershipProblem(earlier: Files, files: Files): string | null {
  const [gone, added] = [clustersOnlyIn(earlier, files), clustersOnlyIn(files, earlier)];
  if (gone.length === 0 || added.length === 0) return null;
  return (
    `the earlier export has the members ${gone.join(' and ')}, and this one ${added.join(' and ')}: ` +
    'if that cluster has run, it would split in two, or lose its quorum or its keys'
  );
}

/** Returns a warning for each change that the new files cannot bring about by themselves. */
export function changeWarnings(format: string, earlier: Files, files: Files): string[] {
  const gone = clustersOnlyIn(earlier, files);
  const keepsCluster = gone.length < clustersIn(earlier).length;
  const names = new Set(files.map(({ name }) => name));
  const removed = earlier.map(({ name }) => name).filter((name) => !names.has(name));
  const [from, to] = [minorVersionIn(earlier), minorVersionIn(files)];
  const found = [
    gone.length > 0 &&
      `the data of ${gone.join(' and ')} stay where they are: delete them before a cluster with other members starts there`,
    keepsCluster &&
      ![undefined, snapshotIn(earlier)].includes(snapshotIn(files)) &&
      'members that have data ignore --snapshot: if the earlier export has run, delete the volumes of all members first',
    keepsCluster &&
      (to < from || to > from + 1) &&
      `etcd 3.${to} cannot take over from the 3.${from} of the earlier export: ` +
        'change one minor version at a time, and run etcdctl downgrade before going back',
    format === 'kubernetes' &&
      removed.length > 0 &&
      `kubectl apply deletes nothing: use kubectl delete for the objects that were in ${removed.join(', ')}`,
  ];
  return found.filter((text) => text !== false);
}

function clustersOnlyIn(files: Files, others: Files): string[] {
  const known = clustersIn(others);
  return clustersIn(files).filter((one) => !known.includes(one));
}

/** Returns each cluster as the names of its members, such as "etcd1, etcd2". */
function clustersIn(files: Files): string[] {
  const lists = files.flatMap(({ text }) => [...text.matchAll(initialCluster)].map(([, list = '']) => list));
  return [...new Set(lists.map((list) => [...new Set(list.match(/[^,=]+(?==)/g))].sort().join(', ')))];
}

function snapshotIn(files: Files): string | undefined {
  return files.find(({ name }) => /\.snapshot(?:\.yaml)?$/.test(name))?.text;
}

function minorVersionIn(files: Files): number {
  return minorVersionOf(files.flatMap(({ text }) => /image: "(\S*etcd:\S+)"/.exec(text)?.[1] ?? [])[0] ?? '');
}
