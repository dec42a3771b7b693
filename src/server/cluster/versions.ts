/** Versions of etcd: those of servers ("3.6.5"), and the minor versions ("3.6.0") of clusters and databases. Pure. */

/** The versions that etcd's semver package accepts: three numbers, optionally with a pre-release and metadata. */
const semver = /^([0-9]+)\.([0-9]+)\.([0-9]+)(?:-[0-9A-Za-z.-]+)?(?:\+[0-9A-Za-z.-]+)?$/;

/** Returns "3.6.0" for "3.6.5", or null if the text is not a version. */
export function minorVersion(text: string): string | null {
  const parts = semver.exec(text);
  return parts === null ? null : `${Number(parts[1])}.${Number(parts[2])}.0`;
}

/** Returns the cluster version that a user means by "3.5" or "3.5.1", or null if that is not a version. */
export function clusterVersionOf(text: string): string | null {
  return minorVersion(text) ?? minorVersion(`${text}.0`);
}

/** Returns "3.6" for "3.6.0", which is how etcd shows cluster versions. */
export function shortVersion(version: string): string {
  return version.replace(/\.0$/, '');
}

/** Returns the only version to which a cluster of this version can be downgraded. */
export function downgradeTarget(version: string): string {
  const [major, minor] = numbersOf(version);
  return `${major}.${minor - 1}.0`;
}

export function nextMinorVersion(version: string): string {
  const [major, minor] = numbersOf(version);
  return `${major}.${minor + 1}.0`;
}

/** Compares only major and minor versions. */
export function isBefore(version: string, other: string): boolean {
  const [major, minor] = numbersOf(version);
  const [otherMajor, otherMinor] = numbersOf(other);
  return major !== otherMajor ? major < otherMajor : minor < otherMinor;
}

function numbersOf(version: string): readonly [number, number] {
  const [major, minor] = version.split('.').map(Number);
  return [major ?? 0, minor ?? 0];
}
