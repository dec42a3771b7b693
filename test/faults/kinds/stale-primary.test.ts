/** When `stale-primary` is refused, and what its heal reports. */
import { expect, it } from 'vitest';
import { stalePrimary } from '../../../src/faults/kinds/stale-primary.ts';
import { rulesOn } from '../../../src/faults/model/link-resolver.ts';
import { aftermathOf, callsOn } from '../../../src/faults/model/read-only-calls.ts';
import { type FaultTools, success } from '../../../src/faults/model/tools.ts';
import type { CallFacts } from '../../../src/supervisor/observe/model.ts';

const planOn = (from: string, to: string) => ({
  command: { type: 'stale-primary', links: { type: 'all' }, messages: null } as const,
  text: '',
  targets: [from, to],
  links: rulesOn([{ from, to }], { isStale: true }, null),
});
const call = (more: Partial<CallFacts>): CallFacts => ({ caller: 'web', server: 'db', connections: 1, ...more });

function admitted(calls: readonly CallFacts[], active: readonly ReturnType<typeof planOn>[] = [], bypass?: string) {
  const plan = planOn('web', 'db');
  // `admit` uses no other tools.
  const tools = {
    links: { bypass: () => bypass },
    relay: { callsOn: () => callsOn(plan.links, calls) },
  } as unknown as FaultTools;
  return stalePrimary.admit?.(plan, tools, active);
}

it.each([
  ['encrypted', 'the connections from web to db are encrypted'],
  ['other', 'web talks to db in another protocol'],
] as const)('is refused on a link with the protocol %s', (protocol, cause) => {
  expect(admitted([call({ protocol })])).toEqual({ ok: false, error: expect.stringContaining(cause) });
});

it('is admitted on a link that is unused so far, or of which one call can be made read-only', () => {
  expect(admitted([call({ server: 'api', protocol: 'other' })])).toEqual(success);
  expect(admitted([call({ protocol: 'redis' }), call({ caller: 'db', server: 'web', protocol: 'other' })])).toEqual(
    success,
  );
});

it('is refused beside another stale primary on its link, and while a connection bypasses the relay', () => {
  expect(admitted([], [planOn('db', 'web')])).toMatchObject({
    error: expect.stringContaining('heal that fault first'),
  });
  expect(admitted([], [planOn('worker', 'db')])).toEqual(success);
  expect(admitted([], [], 'web bypasses the relay')).toEqual({ ok: false, error: 'web bypasses the relay' });
});

it('sums up its links, and names the links that it has missed', () => {
  const calls = [
    call({ readOnly: { connections: 3, open: 1, error: null } }),
    call({ caller: 'jobs', readOnly: { connections: 1, open: 1, error: 'READONLY \x1b[2J' } }),
    call({ caller: 'audit', readOnly: { connections: 0, open: 0, error: null, obstacle: 'remote-tls' } }),
  ];
  expect(aftermathOf(calls)).toMatchObject({
    summary: '4 connections became read-only (2 still open); the first error was: READONLY \\x1b[2J',
    gaps: [expect.stringContaining('audit uses TLS to db')],
  });
  expect(aftermathOf([]).summary).toContain('unix socket');
});
