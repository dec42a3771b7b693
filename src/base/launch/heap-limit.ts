/**
 * Keeps the heap of a member small. V8's defaults let the young generation grow to 64 MB, and the old one to four times what is in use,
 * together with the buffers that its garbage holds.
 *
 * This changes V8's flags while the process runs, because the single executable has one command line for all its programs. V8 reads
 * `--max-semi-space-size` only at its start, but the factor of growth each time.
 */
import { nodeFlags } from './node.ts';

/** The size of each half of the young generation. A smaller one costs processor time, and saves nothing. */
const semiSpaceBytesMax = 4 * 1024 * 1024;
/** How much the old generation may grow between two full collections. With 30, a busy member saves 10 MB, and takes a tenth more processor time. */
const growthPercent = 100;

interface HeapFlags {
  readonly semiSpaceFactor: number;
  /** With 0, V8 decides. */
  readonly growthPercent: number;
}

const defaults: HeapFlags = { semiSpaceFactor: 2, growthPercent: 0 };
let current = defaults;
let isLimited = false;

/** Limits the heap from now on, unless the user has given flags for its growth. */
export function limitHeap(): void {
  if (isLimited || nodeFlags.some((flag) => /^--.*(?:semi.space|heap.growing)/.test(flag))) return;
  isLimited = true;
  const { getHeapSpaceStatistics } = process.getBuiltinModule('node:v8');
  const { PerformanceObserver } = process.getBuiltinModule('node:perf_hooks');
  // V8 shrinks the young generation of an idle process. It must then be able to grow again.
  const adjust = (): void => {
    const young = getHeapSpaceStatistics().find((space) => space.space_name === 'new_space');
    const capacity = (young?.space_used_size ?? 0) + (young?.space_available_size ?? 0);
    // The capacity excludes the headers of pages, so it is a little less than the size.
    setFlags({ semiSpaceFactor: capacity > 0.75 * semiSpaceBytesMax ? 1 : defaults.semiSpaceFactor, growthPercent });
  };
  new PerformanceObserver(adjust).observe({ type: 'gc' });
  adjust();
}

/** Runs `work` with V8's default flags. Compiled code is valid only under the flags with which it was saved. */
export function withDefaultHeapFlags<T>(work: () => T): T {
  const before = current;
  setFlags(defaults);
  try {
    return work();
  } finally {
    setFlags(before);
  }
}

function setFlags(flags: HeapFlags): void {
  if (flags.semiSpaceFactor === current.semiSpaceFactor && flags.growthPercent === current.growthPercent) return;
  current = flags;
  const { setFlagsFromString } = process.getBuiltinModule('node:v8');
  setFlagsFromString(`--semi-space-growth-factor=${flags.semiSpaceFactor}`);
  setFlagsFromString(`--heap-growing-percent=${flags.growthPercent}`);
}
