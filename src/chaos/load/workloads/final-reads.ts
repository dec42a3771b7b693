/** Reads everything at every node after the last heal. The checkers judge the last responses. */
import { pause } from '../../../base/async/pause.ts';
import { fingerprint } from '../../history/workloads/answer.ts';
import type { Client, ClientContext } from './client.ts';
import { KeyReader, type Lanes } from './key-reader.ts';
import type { WriteLedger } from './ledger.ts';
import type { Attempt } from './plan.ts';

/** How long responses must stay the same. Nodes may agree by chance while they catch up or roll back. */
const stableMs = 1_000;

/** Reads until the nodes agree and show all acknowledged writes, or until the time is up or `isDecided`. */
export async function readUntilSettled(
  lanes: Lanes,
  ledger: WriteLedger,
  { plan, signal, runningMs }: ClientContext,
  isDecided = () => false,
): Promise<void> {
  const endMs = runningMs() + plan.settleWithinMs;
  const reader = new KeyReader(lanes, runningMs);
  /** The keys that have not settled, each with what the nodes agreed on in the last round. */
  const open = new Map<string, string | null>(ledger.usedKeys.map((key) => [key, null]));
  for (; ; await pause(stableMs, signal)) {
    const isLast = runningMs() >= endMs + reader.lostMs || isDecided();
    for await (const { key, reads, isComplete } of reader.read([...open.keys()])) {
      const isUpToDate = reads.every((read) => read.outcome !== 'ok' || ledger.isUpToDate(read));
      const agreed = isComplete && isUpToDate ? agreedIn(reads) : null;
      if (agreed !== null && agreed === open.get(key)) open.delete(key);
      else open.set(key, agreed);
    }
    if (open.size === 0 || isLast) return;
  }
}

function agreedIn(reads: readonly Attempt[]): string | null {
  const answers = reads.filter(({ outcome }) => outcome === 'ok').map(({ answer }) => fingerprint(answer));
  return new Set(answers).size === 1 ? (answers[0] ?? null) : null;
}

/** Drains the queues. Waits for missing values, because a queue may redeliver them later. */
export async function drain(
  clients: readonly Client[],
  ledger: WriteLedger,
  { plan, signal, runningMs }: ClientContext,
): Promise<void> {
  const { usedKeys, queued, dequeued } = ledger;
  let endMs = runningMs() + plan.settleWithinMs;
  /** Resolves to whether the node is drained. The timeout restarts whenever a missing value arrives. */
  const empty = async (client: Client, key: string) => {
    for (;;) {
      const missing = queued.size;
      const { outcome, answer } = await client.ask({ type: 'dequeue', key }, 'final');
      if (queued.size < missing) endMs = runningMs() + plan.settleWithinMs;
      if (answer === null || runningMs() >= endMs) return answer === null && outcome !== 'unknown';
    }
  };
  const emptyAll = async (client: Client) => {
    for (const key of usedKeys) if (!(await empty(client, key))) return false;
    return true;
  };
  for (let before = -1; clients.length > 0; await pause(stableMs, signal)) {
    const isEmpty = (await Promise.all(clients.map(emptyAll))).every(Boolean);
    const isComplete = queued.size === 0 || (plan.guarantees.allow.includes('lost') && !ledger.lacksReadBack);
    if ((isEmpty && isComplete && dequeued.size === before) || runningMs() >= endMs) return;
    before = dequeued.size;
  }
}
