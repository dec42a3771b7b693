/** Decides what the members of a cluster that runs elsewhere are called, and where each is reached. Pure. */

import { err, ok, type Result } from '../../base/result.ts';
import { plainText } from '../../base/text/plain-text.ts';

/** A member as its cluster lists it. None of this is trusted. */
export interface ListedMember {
  readonly id: string;
  readonly name: string;
  readonly clientUrls: readonly string[];
}

export interface RosterEntry {
  readonly id: string;
  readonly name: string;
  readonly etcdName: string | null;
  readonly url: string;
}

/** Names end up in commands, file names and terminals. One that begins with a dash would be taken for a flag. */
const plainName = /^\w[\w.-]{0,62}$/;
const plainUrl = /^https?:\/\/(?:\w[\w.-]*|\[[\da-f:.]+\]):\d{1,5}$/i;
/** Faults mean something else by these. */
const reserved = ['leader', 'follower', 'random', 'all', 'etcd'];

/** Returns endpoints as URLs. Those without a scheme get https if there are certificates, as in etcdctl. */
export function remoteUrls(endpoints: readonly string[], hasTls: boolean): Result<readonly string[], string> {
  const urls = endpoints.map((endpoint) =>
    withoutSlash(endpoint.includes('://') ? endpoint : `${hasTls ? 'https' : 'http'}://${endpoint}`),
  );
  const wrong = urls.findIndex((url) => !isPlainUrl(url));
  // Such an address may contain a password.
  if (wrong >= 0) return err(`endpoint ${wrong + 1} is not a URL such as https://10.0.0.1:2379`);
  if (new Set(urls.map(schemeOf)).size > 1) return err('the endpoints mix http and https: use one of the two');
  return ok([...new Set(urls)]);
}

/**
 * `given` has the user's endpoints, each with the id of the member that answers there, or null. Other members are reached where they
 * advertise. `taken` are the names of the run's processes.
 */
export function rosterOf(
  listed: readonly ListedMember[],
  given: ReadonlyMap<string, string | null>,
  taken: readonly string[],
): Result<readonly RosterEntry[], string> {
  const urls = [...given.keys()];
  const givenFor = ({ id, clientUrls }: ListedMember) =>
    urls.find((url) => given.get(url) === id) ??
    urls.find((url) => given.get(url) === null && clientUrls.map(withoutSlash).includes(url));
  // A member that has never started has no address.
  const started = listed.filter(({ clientUrls }) => clientUrls.length > 0);
  const left = started.filter((member) => givenFor(member) === undefined);
  const spare = urls.filter((url) => given.get(url) === null && !started.some((member) => givenFor(member) === url));
  if (spare.length > 1 || (spare.length === 1 && left.length !== 1))
    return err(`no response from ${spare.join(', ')}, which no member advertises: correct or remove the endpoint`);
  const isUsable = (url: string) => isPlainUrl(url) && schemeOf(url) === schemeOf(urls[0] ?? '');
  const roster: RosterEntry[] = [];
  for (const member of started) {
    const { id, clientUrls } = member;
    const isOwn = listed.every((other) => other === member || ![other.name, other.id].includes(member.name));
    const etcdName = isOwn && plainName.test(member.name) ? member.name : null;
    const name = etcdName === null || [...reserved, ...taken].includes(etcdName) ? id : etcdName;
    const url = givenFor(member) ?? spare[0] ?? clientUrls.map(withoutSlash).find(isUsable);
    if (url === undefined)
      return err(`the member ${name} advertises only ${plainText(clientUrls.join(', '))}: add its endpoint`);
    roster.push({ id, name, etcdName, url });
  }
  return ok(roster.sort((a, b) => a.name.localeCompare(b.name, 'en', { numeric: true })));
}

function isPlainUrl(url: string): boolean {
  return plainUrl.test(url) && URL.canParse(url);
}

function withoutSlash(url: string): string {
  return url.replace(/\/$/, '');
}

function schemeOf(url: string): string {
  return url.slice(0, url.indexOf(':'));
}
