import { expect, it } from 'vitest';
import { Tally } from '../../../src/chaos/load/etcd/tally.ts';

it('takes only a write that was sent after the watch began for a recovery', () => {
  const ofLoad = new Tally();
  const acknowledgeEarlier = ofLoad.beginWrite();
  const hasWritten = new Tally(ofLoad.memory).watchWrites();
  const acknowledgeLater = ofLoad.beginWrite();
  acknowledgeEarlier();
  expect(hasWritten()).toBe(false);
  acknowledgeLater();
  acknowledgeEarlier();
  expect(hasWritten()).toBe(true);
});
