/** The histograms that etcd has since 3.7. */
import { exponentialBounds, type Registry } from '../registry.ts';

const sendLoops = [
  'control_stream_duration',
  'progress_duration',
  'watch_stream_duration',
  'watch_stream_duration_per_event',
];

export function requestMetrics(registry: Registry) {
  const bounds = exponentialBounds(0.001, 2, 14);
  for (const name of sendLoops) {
    const help =
      'Always 0: no loop waits for a watcher. etcd_debugging_mvcc_slow_watcher_total shows those that are behind.';
    registry.histogram(`etcd_debugging_server_watch_send_loop_${name}_seconds`, help, bounds);
  }
  return registry.histograms(
    'etcd_server_request_duration_seconds',
    'Seconds until a request has its answer, by kind. A write is a success once it is applied, even if it is refused then.',
    ['type', 'success'],
    bounds,
  );
}
