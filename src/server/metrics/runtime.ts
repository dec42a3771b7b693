/**
 * The go_* metrics that dashboards and test suites look for. Node.js fills them with its own figures: heap, threads, event-loop handles
 * and pauses for garbage collection. A metric that V8 has no figure for is 0, and its help text says so.
 */
import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { residentBytes } from '../../base/resident-bytes.ts';
import type { Registry, SummaryReading } from './registry.ts';

/** The quantiles cover this many of the latest pauses. */
const pausesMax = 256;

/** A process has one garbage collector, however many members it runs. */
let readPauses: (() => SummaryReading) | null = null;

/** Registers the families. `threads` returns the number of OS threads of the process. */
export function registerRuntimeMetrics(registry: Registry, threads: () => number): void {
  registry
    .gauges('go_info', 'Always 1. The label is the version of Node.js, which runs this member in place of Go.', [
      'version',
    ])
    .labels(process.version)
    .set(1);
  readPauses ??= followPauses();
  registry.summary(
    'go_gc_duration_seconds',
    `Seconds of each garbage collection in V8. Quantiles are of the last ${pausesMax}.`,
    readPauses,
  );

  const gauge = (name: string, help: string, read: () => number): void => registry.reading(name, help, 'gauge', read);
  gauge(
    'go_goroutines',
    'Sockets, timers and operations that keep the event loop alive.',
    () => process.getActiveResourcesInfo().length,
  );
  gauge('go_threads', 'Threads of the process, those of Node.js itself included.', threads);
  gauge('go_sched_gomaxprocs_threads', 'Always 1: one thread answers all requests.', () => 1);

  let heap = getHeapStatistics();
  let resident = 0;
  let allocatedBytes = 0;
  registry.beforeScrape(() => {
    const before = heap.used_heap_size;
    heap = getHeapStatistics();
    allocatedBytes += Math.max(0, heap.used_heap_size - before);
    resident = residentBytes();
  });
  gauge(
    'go_gc_gomemlimit_bytes',
    'Bytes that the JavaScript heap may grow to. The process dies when it needs more.',
    () => heap.heap_size_limit,
  );
  gauge('go_memstats_alloc_bytes', 'Bytes of the JavaScript heap that hold objects.', () => heap.used_heap_size);
  gauge('go_memstats_heap_alloc_bytes', 'Bytes of the JavaScript heap that hold objects.', () => heap.used_heap_size);
  gauge('go_memstats_heap_inuse_bytes', 'Bytes of the JavaScript heap that hold objects.', () => heap.used_heap_size);
  gauge('go_memstats_heap_sys_bytes', 'Size of the JavaScript heap in bytes.', () => heap.total_heap_size);
  gauge(
    'go_memstats_heap_idle_bytes',
    'Bytes of the JavaScript heap that are free.',
    () => heap.total_heap_size - heap.used_heap_size,
  );
  gauge(
    'go_memstats_next_gc_bytes',
    'Bytes that the JavaScript heap may grow to. The process dies when it needs more.',
    () => heap.heap_size_limit,
  );
  gauge(
    'go_memstats_other_sys_bytes',
    'Bytes outside the JavaScript heap that its objects hold, such as buffers.',
    () => heap.external_memory,
  );
  gauge('go_memstats_sys_bytes', 'The same as process_resident_memory_bytes.', () => resident);
  registry.reading(
    'go_memstats_alloc_bytes_total',
    'Bytes by which the JavaScript heap grew from scrape to scrape. The process allocated at least this much.',
    'counter',
    () => allocatedBytes,
  );
  for (const [name, type] of unknown) registry.reading(name, 'Always 0: Node.js does not report this.', type, () => 0);
}

const unknown: readonly (readonly [name: string, type: 'counter' | 'gauge'])[] = [
  ['go_gc_gogc_percent', 'gauge'],
  ['go_memstats_buck_hash_sys_bytes', 'gauge'],
  ['go_memstats_frees_total', 'counter'],
  ['go_memstats_gc_sys_bytes', 'gauge'],
  ['go_memstats_heap_objects', 'gauge'],
  ['go_memstats_heap_released_bytes', 'gauge'],
  ['go_memstats_last_gc_time_seconds', 'gauge'],
  ['go_memstats_mallocs_total', 'counter'],
  ['go_memstats_mcache_inuse_bytes', 'gauge'],
  ['go_memstats_mcache_sys_bytes', 'gauge'],
  ['go_memstats_mspan_inuse_bytes', 'gauge'],
  ['go_memstats_mspan_sys_bytes', 'gauge'],
  ['go_memstats_stack_inuse_bytes', 'gauge'],
  ['go_memstats_stack_sys_bytes', 'gauge'],
];

/** Observes the garbage collector until the process ends. Returns a function that reads the pauses so far. */
function followPauses(): () => SummaryReading {
  const recent: number[] = [];
  let sum = 0;
  let count = 0;
  const observer = new PerformanceObserver((list) => {
    for (const { duration } of list.getEntries()) {
      const seconds = duration / 1000;
      sum += seconds;
      recent[count % pausesMax] = seconds;
      count++;
    }
  });
  observer.observe({ entryTypes: ['gc'] });
  return () => {
    const sorted = recent.toSorted((a, b) => a - b);
    const at = (quantile: number): number => sorted[Math.round(quantile * (sorted.length - 1))] ?? 0;
    return { quantiles: [0, 0.25, 0.5, 0.75, 1].map((quantile) => [quantile, at(quantile)] as const), sum, count };
  };
}
