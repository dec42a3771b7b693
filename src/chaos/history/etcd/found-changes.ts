/**
 * Finds changes that no acknowledged write explains, at the revisions that clients saw: a read tells the mod revision of what it returned, and
 * a watch tells that of each event. They come from writes without an answer, and from leases that ended.
 */
import type { History } from './history.ts';
import { noOperation, type RevisionOrder } from './revision-order.ts';
import { stepType } from './tables.ts';

export interface FoundChange {
  readonly revision: number;
  readonly key: number;
  /** 0 if the key was deleted. */
  readonly value: number;
  /** What saw it first: an operation, or else the message of a watch. */
  readonly operation: number;
  readonly message: number;
}

/** Returns the changes in the order of their revisions. */
export function findChanges({ steps, operations, events, messages }: History, order: RevisionOrder): FoundChange[] {
  const found = new Map<number, FoundChange[]>();
  const add = (change: FoundChange) => {
    const others = found.get(change.revision);
    if (others === undefined) found.set(change.revision, [change]);
    // If somebody else saw another value there, the replay will notice.
    else if (!others.some(({ key }) => key === change.key)) others.push(change);
  };
  const isNew = (revision: number) => revision > 0 && order.writerOf(revision) === noOperation;

  for (let operation = 0; operation < operations.count; operation++) {
    for (let step = operations.firstStepOf(operation); step < operations.endStepOf(operation); step++) {
      if (steps.typeOf(step) !== stepType.read) continue;
      const revision = steps.amountOf(step);
      if (isNew(revision))
        add({ revision, key: steps.subjectOf(step), value: steps.valueOf(step), operation, message: noOperation });
    }
  }
  for (let message = 0; message < messages.count; message++) {
    for (let event = messages.firstEventOf(message); event < messages.endEventOf(message); event++) {
      const revision = events.revisionOf(event);
      if (isNew(revision))
        add({ revision, key: events.keyOf(event), value: events.valueOf(event), operation: noOperation, message });
    }
  }
  return [...found.values()].flat().sort((a, b) => a.revision - b.revision);
}
