import { test } from 'vitest';
import { seeds } from '../../support/sweep.ts';
import { OwnNode } from './harness/own-node.ts';
import { expectSafeAndLive } from './harness/sweep-seeds.ts';

test('under faults and changes of its members, a cluster has one leader a term, one log and fresh reads, and then recovers', () => {
  expectSafeAndLive(seeds(300), [(settings, founding) => new OwnNode(settings, founding)]);
}, 120_000);
