/** `cluster.reset()` with bundled members. */
import { describe } from 'vitest';
import { resetCases } from '../../support/clusters/reset-cases.ts';

describe('a reset of processes', () => resetCases({}));
describe('a reset of objects', () => resetCases({ processes: false, fsync: false }));
