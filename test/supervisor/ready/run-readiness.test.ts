import { describe, expect, it } from 'vitest';
import { defaultTiming } from '../../../src/supervisor/ready/check.ts';
import { type Candidate, readinessOf } from '../../../src/supervisor/ready/run-readiness.ts';

const port = { type: 'port', port: 80, ...defaultTiming } as const;

function process(name: string, status: Partial<Candidate['status']>, check: Candidate['check'] = { type: 'started' }) {
  return { status: { name, state: 'running', ready: true, exit: null, uptimeMs: 60_000, ...status } as const, check };
}

const ended = (code: number) =>
  ({ state: 'stopped', ready: false, uptimeMs: null, exit: { code, signal: null } }) as const;

describe('whether a run is ready', () => {
  it('is ready when all are, and those that had something to do once have done it', () => {
    expect(readinessOf([process('web', {}), process('migrate', ended(0))])).toEqual({ type: 'ready' });
  });

  it('waits for who is not ready, and for who has just been started and may still fail', () => {
    const waiting = process('db', { ready: false }, port);
    expect(readinessOf([process('web', {}), waiting])).toEqual({
      type: 'coming',
      reason: 'db is running, waiting for port 80 to accept connections',
    });
    expect(readinessOf([process('web', { uptimeMs: 3 })])).toMatchObject({ type: 'coming' });
    expect(readinessOf([process('db', { uptimeMs: 3 }, port)])).toEqual({ type: 'ready' });
  });

  it('has failed with one that ended, and blames it rather than those that waited for it', () => {
    const never = process('web', { state: 'stopped', ready: false, uptimeMs: null });
    expect(readinessOf([never, process('db', ended(1))])).toEqual({
      type: 'failed',
      name: 'db',
      reason: 'db exited with code 1',
    });
    expect(readinessOf([process('db', ended(0), port)])).toMatchObject({ type: 'failed' });
    // The supervisor is about to start it again.
    expect(readinessOf([process('db', { ...ended(1), state: 'waiting' })])).toMatchObject({ type: 'coming' });
  });
});
