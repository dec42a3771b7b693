/**
 * Takes a machine away: a partition of the named processes from everybody else. Unlike `partition --isolate`, it also
 * cuts a member off from its clients, so it is refused if they would not notice.
 */

import { listOf } from '../../base/json/json-check.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { listed } from '../../base/text/english.ts';
import { isEtcd, isRemoteMember, testCaller } from '../../supervisor/participant.ts';
import { admitLinks, defineLinkFault, watchLinks, whyUnreached } from '../links/on-links.ts';
import type { FaultKind, Plan } from '../model/kind.ts';
import type { Link } from '../model/link-backend.ts';
import { between, endsOf, hasLink, namesOf, othersThan, routed, rulesOn } from '../model/link-resolver.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import { needsRelay, type Target, type TargetResolver } from '../model/target-resolver.ts';
import type { LinkTools, Outcome } from '../model/tools.ts';
import { targetField, whom } from '../model/words.ts';
import { inMode } from './partition.ts';

interface OfflineCommand {
  readonly type: 'offline';
  /** They still reach each other, as the processes of one machine do. */
  readonly targets: readonly Target[];
}

const targetsField = listOf(targetField);

export const offline: FaultKind<OfflineCommand> = {
  ...defineLinkFault<OfflineCommand>({
    type: 'offline',
    usage: 'offline NAME...',
    summary: 'Make processes silent for all others, also for clients',
    example: 'offline etcd1 web.1 --for 30s',
    operands: 'targets',
    fields: { targets: targetsField },
    checkTogether: ({ targets }) => (targets.length === 0 ? err(`missing ${whom}`) : ok(undefined)),
    parse: ({ operands }) =>
      operands.length === 0 ? err(`missing ${whom}`) : ok({ type: 'offline', targets: operands }),
    format: ({ targets }) => targets,
    retarget: (command, replace) => ({ ...command, targets: command.targets.map(replace) }),
    samples: [[2, 'MEMBER', 'MEMBER is offline']],
    leaves: ({ targets }) => ({ processes: targets, adjective: 'offline' }),
    plan,
  }),
  admit,
  watch,
  hint: (planned, tools) => whyUnreached(clientLinks(planned, tools), tools.links),
};

function plan(command: OfflineCommand, resolver: TargetResolver): Result<Plan<OfflineCommand>, string> {
  const gone = new Set<LiveParticipant>();
  for (const target of command.targets) {
    const found = resolver.ends(target);
    if (!found.ok) return found;
    for (const participant of found.value) gone.add(participant);
  }
  const targets = namesOf([...gone]);
  const others = resolver.everybody.filter((participant) => !gone.has(participant));
  const cut = rulesOn(between(targets, namesOf(others)), { cut: true }, null);
  const links = routed(cut, resolver).map((rule) => inMode(rule, null));
  const problem = bypassOf([...gone], others, links);
  if (problem !== null) return err(problem);
  const text = `${listed(targets, 'and')} ${targets.length === 1 ? 'is' : 'are'} offline`;
  return ok({ command: { ...command, targets }, text, targets, links });
}

/** Returns why the rules on `links` would leave the processes reachable, or null. */
function bypassOf(
  gone: readonly LiveParticipant[],
  others: readonly LiveParticipant[],
  links: readonly Link[],
): string | null {
  const names = listed(namesOf(gone), 'and');
  const remote = gone.find(isRemoteMember);
  if (remote !== undefined)
    return `the clients of ${remote.name} would bypass offline, because it runs elsewhere: use partition --isolate or pause`;
  if (gone.some(({ relay }) => relay === undefined))
    return `the clients of ${names} would bypass offline, because the run has no relay: ${needsRelay}`;
  if (others.length === 0) return `nobody would notice that ${names} went offline: leave a process out`;
  if (!links.some(({ isRelayed }) => isRelayed))
    return `no client reaches ${names} through the relay, so all would bypass offline: run the application in the Procfile, or use pause`;
  const clients = others.filter(
    (other) => !isEtcd(other) && (other.process !== undefined || other.name === testCaller),
  );
  const direct = between(namesOf(clients), namesOf(gone.filter(isEtcd))).find((link) => !hasLink(links, link));
  return direct === undefined ? null : unrelayed(direct.to);
}

function unrelayed(member: string): string {
  return `the clients of ${member} would bypass offline, because the relay does not carry its address: make it listen on 127.0.0.1, or use pause`;
}

/** Also looks between processes that have no link in the relay, because all their connections bypass it. */
function admit(planned: Plan, tools: LinkTools): Outcome {
  const { targets, links = [] } = planned;
  const all = tools.processes.all();
  const onSocket = all.find(({ name, endpoint }) => targets.includes(name) && endpoint?.url.startsWith('unix'));
  if (onSocket !== undefined) return err(unrelayed(onSocket.name));
  const members = membersOf(tools);
  const unlinked = between(targets, othersThan(targets, namesOf(all))).filter(
    ({ from, to }) => !members.includes(from) || !members.includes(to),
  );
  const bypass = tools.links.bypass?.([...links.filter(({ isRelayed }) => isRelayed), ...unlinked]) ?? null;
  return bypass === null ? admitLinks(planned, tools) : err(bypass);
}

/**
 * The clients may all use other members than those that are gone. Then the effect on the peers is enough, provided that
 * the clients are seen to pass the relay.
 */
async function watch(planned: Plan, tools: LinkTools): Promise<() => Promise<boolean>> {
  const toPeers = planned.links?.filter(({ isRelayed }) => !isRelayed) ?? [];
  const isAllHit = await watchLinks(planned, tools);
  if (toPeers.length === 0) return isAllHit;
  const arePeersHit = await watchLinks({ ...planned, links: toPeers }, tools);
  return async () =>
    (await isAllHit()) || ((await arePeersHit()) && whyUnreached(clientLinks(planned, tools), tools.links) === null);
}

/** Returns the relayed links of a plan, and if a member is gone, those of its clients to the other members. */
function clientLinks({ targets, links = [] }: Plan, tools: LinkTools): readonly Link[] {
  const relayed = links.filter(({ isRelayed }) => isRelayed);
  const members = membersOf(tools);
  if (!targets.some((name) => members.includes(name))) return relayed;
  const toOthers = between(othersThan(members, endsOf(relayed)), members);
  return [...relayed, ...toOthers.map((link): Link => ({ ...link, isRelayed: true }))];
}

function membersOf({ processes }: LinkTools): readonly string[] {
  return namesOf(processes.all().filter(({ endpoint }) => endpoint !== null));
}
