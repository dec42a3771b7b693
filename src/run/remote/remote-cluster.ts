/**
 * The cluster of a run that runs elsewhere. It is only asked for its members, status, metrics and health, none of which it writes to its log.
 * The one exception is a login, which etcd replicates.
 */

import { randomBytes } from 'node:crypto';
import { qualifier } from '../../base/notices/qualifier.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { plainText } from '../../base/text/plain-text.ts';
import { errorText } from '../../etcd/client/call-failure.ts';
import { environmentUser } from '../../etcd/client/environment-user.ts';
import { EtcdClient } from '../../etcd/client/etcd-client.ts';
import { prefixEnd } from '../../etcd/client/key-range.ts';
import { MemberProbe } from '../../etcd/client/member-probe.ts';
import { targetOf } from '../../etcd/client/member-socket.ts';
import type { TlsSettings } from '../../etcd/client/socket.ts';
import { needsRoot } from '../../etcd/member-status.ts';
import { RemoteFaults } from '../../faults/remote/remote-faults.ts';
import { endpointsValue, endpointsVariable } from '../../supervisor/etcd/endpoint.ts';
import type { Probe } from '../../supervisor/observe/observed-member.ts';
import { RemoteMember } from '../../supervisor/observe/remote-member.ts';
import { setVariables } from '../addresses/variables.ts';
import type { RemoteOptions } from '../options.ts';
import type { Report } from '../report.ts';
import { rosterOf } from './remote-roster.ts';
import type { RemoteSettings } from './remote-settings.ts';

const timeoutMs = 5_000;

export interface RemoteCluster {
  readonly members: readonly RemoteMember[];
  readonly probe: Probe;
  readonly faults: RemoteFaults;
  /** What a load needs. The election time-out cannot be seen from outside. */
  readonly address: {
    readonly endpoints: readonly string[];
    readonly tls: TlsSettings | null;
    readonly electionTimeoutMs: null;
  };
  /** The prefix of all keys that this run writes, which no other run has. Null if it may write none. */
  readonly prefix: string | null;
  /** What programs beside the cluster need to reach it. */
  readonly variables: Readonly<Record<string, string | undefined>>;
  /** Deletes what the run has written. */
  close(): Promise<void>;
}

/** Finds the members. `taken` are the names of the run's processes. The error is for the user. */
export async function openRemote(
  options: RemoteOptions,
  settings: RemoteSettings,
  taken: readonly string[],
  report: Report,
): Promise<Result<RemoteCluster, string>> {
  const probe = new MemberProbe(environmentUser(settings.variables));
  const found = await findMembers(settings, taken, probe);
  if (!found.ok) {
    probe.close();
    return err(plainText(found.error));
  }
  const members = found.value;
  const endpoints = members.map(({ spec }) => spec.endpoint.url);
  const { tls } = targetOf({ ...settings.security, url: endpoints[0] ?? '' });
  const variables = { ...settings.variables, [endpointsVariable]: endpointsValue(endpoints) };
  // The load, the checks and the commands of faults take their user from there.
  const restore = setVariables(variables);
  const { writePrefix } = options;
  const prefix = writePrefix === null ? null : `${writePrefix.replace(/\/?$/, '/')}${randomBytes(6).toString('hex')}/`;
  return ok({
    members,
    prefix,
    variables,
    address: { endpoints, tls, electionTimeoutMs: null },
    faults: new RemoteFaults(members, settings.commands, options.cwd),
    probe: {
      status: (endpoint, ms) =>
        members.find(({ spec }) => spec.endpoint.url === endpoint.url)?.ask(ms) ?? probe.status(endpoint, ms),
      alarms: (endpoint, ms) => probe.alarms(endpoint, ms),
      health: (endpoint, ms) => probe.health(endpoint, ms),
      page: (endpoint, path, ms) => probe.page(endpoint, path, ms),
      close: () => probe.close(),
    },
    async close() {
      probe.close();
      const answering = members.flatMap(({ spec, last }) => (last === null ? [] : [spec.endpoint.url]));
      const deleted = prefix === null ? null : await deleteKeys(prefix, answering, tls);
      if (deleted?.ok === false)
        report(qualifier('cleanup', `keys may be left below ${prefix}: ${plainText(deleted.error)}`));
      restore();
    },
  });
}

async function findMembers(
  { urls, security, commands }: RemoteSettings,
  taken: readonly string[],
  probe: MemberProbe,
): Promise<Result<readonly RemoteMember[], string>> {
  const at = (url: string) => ({ ...security, url });
  const answers = await Promise.all(urls.map(async (url) => ({ url, answer: await probe.status(at(url), timeoutMs) })));
  const answered = answers.flatMap(({ url, answer }) => (answer.ok ? [{ url, ...answer.value }] : []));
  const [first] = answered;
  if (first === undefined) {
    const reasons = answers.map(({ url, answer }) => `\n  ${url}: ${answer.ok ? '' : answer.error.text}`).join('');
    const isRefused = answers.some(({ answer }) => !answer.ok && needsRoot(answer.error));
    const advice = isRefused ? '\nonly root may read the status: add --user root, and set ETCDCTL_PASSWORD' : '';
    return err(`no endpoint reports its status:${reasons}${advice}`);
  }
  const stranger = answered.find(({ clusterId }) => clusterId !== first.clusterId);
  if (stranger !== undefined) return err(`${first.url} and ${stranger.url} belong to two clusters: name only one`);
  const listed = await probe.members(at(first.url), timeoutMs);
  if (!listed.ok) return err(`${first.url} does not list the members: ${listed.error}`);
  const ids = new Map(answers.map(({ url, answer }) => [url, answer.ok ? answer.value.memberId : null]));
  const roster = rosterOf(listed.value, ids, taken);
  if (!roster.ok) return roster;
  const facts = { faults: [...commands.kinds.keys()] };
  const members = roster.value.map(({ url, ...identity }) => {
    const status = answered.find((response) => response.url === url) ?? null;
    return new RemoteMember({ ...identity, endpoint: at(url) }, facts, status, probe);
  });
  await Promise.all(members.filter(({ spec }) => !ids.has(spec.endpoint.url)).map((member) => member.ask(timeoutMs)));
  return members.length === 0
    ? err(`${first.url} lists no member that has started: start the cluster first`)
    : ok(members);
}

/** Looks first, because a delete goes into the log even if it finds nothing. */
async function deleteKeys(
  prefix: string,
  endpoints: readonly string[],
  tls: TlsSettings | null,
): Promise<Result<unknown, string>> {
  if (endpoints.length === 0) return err('no member responds: check --endpoints, and that the cluster is running');
  const client = new EtcdClient({ endpoints, tls, user: environmentUser() });
  const range = { key: Buffer.from(prefix), rangeEnd: prefixEnd(Buffer.from(prefix)) };
  const found = await client.call('/etcdserverpb.KV/Range', { ...range, countOnly: true }, { timeoutMs });
  const done =
    found.ok && found.value.count > 0 ? await client.call('/etcdserverpb.KV/DeleteRange', range, { timeoutMs }) : found;
  client.close();
  return done.ok ? done : err(errorText(done.error));
}
