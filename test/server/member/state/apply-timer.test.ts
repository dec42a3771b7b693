import { expect, it } from 'vitest';
import { ApplyTimer } from '../../../../src/server/member/state/committed-entries.ts';
import { unmeasured } from '../../../simulator/world/unmeasured.ts';
import { ManualClock } from '../../../support/manual-clock.ts';
import { recordingLogger } from '../../tls/recording-logger.ts';

it('logs entries that take longer than --warning-apply-duration, in etcd’s words', async () => {
  const lines: Record<string, unknown>[] = [];
  const clock = new ManualClock();
  const logger = recordingLogger((line) => lines.push(line));
  const timer = new ApplyTimer({ clock, metrics: unmeasured, logger }, 50);
  for (const ms of [50, 51]) {
    timer.begin();
    await clock.advance(ms);
    timer.end('put', true);
  }
  expect(lines).toEqual([
    expect.objectContaining({
      msg: 'apply request took too long',
      took: '51ms',
      'expected-duration': '50ms',
      request: 'put',
    }),
  ]);
});
