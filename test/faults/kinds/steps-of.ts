import { memberClients } from '../../../src/faults/etcd/member-clients.ts';
import type { FaultTools, Steps } from '../../../src/faults/model/tools.ts';
import { type Injection, kindOf } from '../../../src/faults/table.ts';

/** Returns the steps of a fault. `tools` are only those that it uses. */
export function stepsOf(command: Injection, tools: object, targets: readonly string[] = []): Steps {
  const kind = kindOf(command);
  if (!('steps' in kind)) throw new Error(`${command.type} has no steps`);
  return kind.steps({ command, text: '', targets }, { ...memberClients, ...tools } as FaultTools);
}

const never = new AbortController().signal;

/** Undoes a fault in a run that goes on. */
export function undo(steps: Steps) {
  return steps.end?.({ begun: never, deadline: never });
}
