/** Runs before each unit test file. What it imports runs once in each worker. */
import * as fc from 'fast-check';
import { sweep } from '../sweep.ts';
import './buffer-equality.ts';

// Property tests try the same cases at every run, so that a commit never fails on what it did not change. PROPERTY_SEED=N tries others.
fc.configureGlobal({
  ...fc.readConfigureGlobal(),
  seed: Number(process.env['PROPERTY_SEED'] ?? 1),
  numRuns: sweep(100),
});
