/** The link faults that the dashboard offers for services, and for processes that are not members. Pure. */

import { formatBytes, formatMs } from '../../faults/model/words.ts';
import type { CommandOf } from '../../faults/table.ts';
import { isMember, type Observation } from '../../supervisor/observe/model.ts';
import { type ActionBinding, type Choice, delaysMs, fault, type Intent, isRunBinding } from './actions.ts';
import { linkBindings } from './offers.ts';

const ratesBytesPerSecond = [64 * 1024, 1024];
const lateResponseMs = 5_000;

interface Menu {
  readonly title: string;
  choices(target: string, observation: Observation): readonly Choice[];
}

const menus: Readonly<Record<(typeof linkBindings)[number], Menu>> = {
  partition: { title: 'Partition', choices: cuts },
  delay: { title: 'Slow down', choices: slowdowns },
  loss: { title: 'Lose traffic of', choices: losses },
};

/** Returns what a key means while `target` is selected, or null if `intentOf` decides the meaning. */
export function relayIntent(binding: ActionBinding, target: string, observation: Observation): Intent | null {
  if (isRunBinding(binding) || !relayTargets(observation).includes(target)) return null;
  const linkBinding = linkBindings.find((candidate) => candidate === binding);
  if (linkBinding === undefined) {
    const reason = `${target} is a service outside the run: only link faults reach it.`;
    return observation.services?.some(({ name }) => name === target) ? { type: 'nothing', reason } : null;
  }
  if (observation.calls === undefined)
    return { type: 'nothing', reason: `Link faults on ${target} need clusterctl start --links.` };
  const { title, choices } = menus[linkBinding];
  return { type: 'choose', title: `${title} ${target}`, choices: choices(target, observation) };
}

/** Returns the choices of all menus, for the palette. A link between two targets is listed once. */
export function allRelayChoices(observation: Observation): readonly Choice[] {
  if (observation.calls === undefined) return [];
  const choices = relayTargets(observation).flatMap((target) =>
    Object.values(menus).flatMap((menu) => menu.choices(target, observation)),
  );
  return [...new Map(choices.map((choice) => [choice.label, choice])).values()];
}

function relayTargets({ processes, services = [] }: Observation): readonly string[] {
  return [...processes.filter((process) => !isMember(process)), ...services].map(({ name }) => name);
}

function cuts(target: string, observation: Observation): readonly Choice[] {
  type Partition = CommandOf<'partition'>;
  const cut = (label: string, partition: Partition['partition'], mode: Partition['mode'] = null) =>
    fault(label, { type: 'partition', partition, mode, messages: null });
  const isolate = { type: 'isolate', target } as const;
  return [
    cut(`Isolate ${target}`, isolate),
    cut(`Refuse connections of ${target}`, isolate, 'refuse'),
    cut(`Reset connections of ${target}`, isolate, 'reset'),
    cut(`Freeze connections of ${target}`, isolate, 'hold'),
    ...callsOf(target, observation).map(({ caller, server }) =>
      cut(`Cut ${caller} off from ${server}`, { type: 'links', links: [{ from: caller, to: server, bothWays: true }] }),
    ),
    fault(`Silence open connections of ${target}`, {
      type: 'silence',
      links: { type: 'member', target },
      messages: null,
    }),
    ...callsOf(target, observation)
      .filter(({ protocol }) => protocol === 'postgres' || protocol === 'redis')
      .map(({ caller, server }) =>
        fault(`Stale primary ${caller} → ${server}`, {
          type: 'stale-primary',
          links: { type: 'links', links: [{ from: caller, to: server, bothWays: true }] },
          messages: null,
        }),
      ),
  ];
}

function slowdowns(target: string, observation: Observation): readonly Choice[] {
  const scope = { links: { type: 'member', target }, messages: null } as const;
  return [
    ...delaysMs.map((delayMs) =>
      fault(`Delay ${target} by ${formatMs(delayMs)}`, { ...scope, type: 'delay', delayMs, jitterMs: 0 }),
    ),
    ...ratesBytesPerSecond.map((bytesPerSecond) =>
      fault(`Limit ${target} to ${formatBytes(bytesPerSecond)}/s`, { ...scope, type: 'rate', bytesPerSecond }),
    ),
    ...nextCalls('Delay one response', { type: 'late', delayMs: lateResponseMs }, target, observation),
  ];
}

/** TCP cannot lose a share of its bytes. A request or a response is lost together with its connection. */
function losses(target: string, observation: Observation): readonly Choice[] {
  const lose = (label: string, links: CommandOf<'cut-after'>['links']) =>
    fault(label, { type: 'cut-after', links, bytes: 0, messages: null });
  const oneWay = (what: string, from: string, to: string) =>
    lose(`Lose ${what} ${from} → ${to}`, { type: 'links', links: [{ from, to, bothWays: false }] });
  return [
    lose(`Lose all traffic of ${target}`, { type: 'member', target }),
    ...callsOf(target, observation).flatMap(({ caller, server }) => [
      oneWay('responses', server, caller),
      oneWay('requests', caller, server),
    ]),
    ...nextCalls('Lose one response', { type: 'lose-response' }, target, observation),
    ...nextCalls('Lose one request', { type: 'lose-request' }, target, observation),
  ];
}

/** Offers a fault on the next call, for each link of `target`. */
function nextCalls(
  label: string,
  effect: CommandOf<'call'>['effect'],
  target: string,
  observation: Observation,
): readonly Choice[] {
  return callsOf(target, observation).map(({ caller, server }) => {
    const links = [{ from: caller, to: server, bothWays: false }];
    const direction = effect.type === 'lose-request' ? `${caller} → ${server}` : `${server} → ${caller}`;
    return fault(`${label} ${direction}`, { type: 'call', links, effect, nth: 1, times: 1, share: 1 });
  });
}

function callsOf(target: string, { calls = [] }: Observation) {
  return calls.filter(({ caller, server }) => caller !== server && (caller === target || server === target));
}
