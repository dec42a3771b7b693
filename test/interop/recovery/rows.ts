/** The faults under which bundled members are compared with real ones. */
export interface Row {
  /** LEADER and FOLLOWER are the members that the client uses, and OTHER is the third. */
  readonly fault: string;
  /** A fault that prepares this one. */
  readonly before?: string;
  /** How long the fault lasts at least, if not 9 s. */
  readonly forMs?: number;
  /** Whether real members need the disk tracer. */
  readonly needsDisks?: true;
  /** Whether all members start at once. The outage then depends on free CPU time, so the clusters run one at a time. */
  readonly startsAll?: true;
  /** Matches the differences that docs/{reference,spec}/compatibility.md list. */
  readonly listed?: RegExp;
}

export const quickRows: readonly Row[] = [{ fault: 'kill LEADER' }, { fault: 'partition --isolate FOLLOWER' }];

export const deepRows: readonly Row[] = [
  { fault: 'disk all --slow 1500ms', needsDisks: true, listed: /^renewal .* only with recovery etcd/ },
  { fault: 'disk all --slow 300ms', needsDisks: true },
  { fault: 'disk LEADER --slow 300ms', needsDisks: true },
  {
    fault: 'disk LEADER --slow 5s',
    needsDisks: true,
    listed: /^stale read at the leader: only on real|^renewal at the leader: only with recovery etcd: .*timed out/,
  },
  { fault: 'disk FOLLOWER --slow 2s', needsDisks: true },
  { fault: 'disk LEADER --fail EIO', needsDisks: true },
  { fault: 'partition --isolate LEADER' },
  { fault: 'partition --isolate LEADER --mode reset' },
  { fault: 'partition --isolate all' },
  { fault: 'partition --leader-outbound' },
  { fault: 'partition --leader-inbound' },
  { fault: 'partition --bridge OTHER' },
  { fault: 'delay 200ms' },
  { fault: 'loss 30%' },
  { fault: 'pause LEADER' },
  { fault: 'pause FOLLOWER' },
  { fault: 'throttle LEADER 20%' },
  { fault: 'limit LEADER --files' },
  { fault: 'kill FOLLOWER --tear-wal' },
  { fault: 'stop LEADER' },
  { fault: 'restart FOLLOWER', forMs: 0 },
  { fault: 'rolling-restart', forMs: 0 },
  { fault: 'move-leader OTHER', forMs: 0 },
  { fault: 'elections' },
  { fault: 'replace FOLLOWER', forMs: 0 },
  { fault: 'remove LEADER' },
  { fault: 'damage FOLLOWER --wal' },
  { fault: 'outdate FOLLOWER' },
  { fault: 'alarm LEADER --nospace', forMs: 2_000 },
  { fault: 'alarm LEADER --corrupt', forMs: 2_000 },
  { fault: 'compact', forMs: 0 },
  { fault: 'defrag all', forMs: 0 },
  { fault: 'kill all', forMs: 2_000, startsAll: true },
  { fault: 'restore', before: 'snapshot', forMs: 0, startsAll: true },
];
