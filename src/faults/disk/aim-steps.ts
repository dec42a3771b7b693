/** Carries out a fault that waits for a file call. The tracer holds that call until the fault has taken effect. */
import { invariant } from '../../base/assert.ts';
import { pause } from '../../base/async/pause.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { messageOf } from '../../base/thrown.ts';
import type { FileAim } from '../model/file-call.ts';
import { type FileCalls, type ProcessTools, type Steps, success, type Trigger, watchEnd } from '../model/tools.ts';
import { tracingIsOff } from './tracers.ts';

const pollMs = 20;

export function fileCallsOf(name: string, tools: Pick<ProcessTools, 'diskOf'>): Result<FileCalls, string> {
  const disk = tools.diskOf(name);
  if (!disk.ok) return disk;
  return disk.value.calls ? ok(disk.value.calls) : err(`the disk of ${name} is not traced: ${tracingIsOff}`);
}

export function aimSteps(name: string, aim: FileAim, tools: ProcessTools): Steps {
  const { processes } = tools;
  const found = fileCallsOf(name, tools);
  if (!found.ok) return { begin: async () => found };
  const calls = found.value;

  async function watch(signal: AbortSignal, trigger: Trigger): Promise<void> {
    const hasEnded = watchEnd(name, tools);
    if (aim.during === 'stop') void processes.control('stop', name);
    if (aim.during === 'recovery') void processes.control('start', name);
    for (; !signal.aborted; await pause(pollMs, signal)) {
      const isOver = aim.during === 'stop' && hasEnded();
      const isHeld = await calls.isHeld();
      if (!isHeld.ok) return trigger.missed(isHeld.error);
      if (isHeld.value) return trigger.hit(name);
      if (isOver) return trigger.missed(`${name} has stopped without that call`);
    }
  }

  return {
    async begin(signal, trigger) {
      invariant(trigger !== undefined, 'an armed fault gets a trigger');
      const aimed = await calls.setAim(aim);
      if (!aimed.ok) return aimed;
      // The process may be all that runs.
      const release = aim.during === undefined ? undefined : processes.hold();
      if (aim.during === 'recovery') await processes.kill(name);
      void watch(signal, trigger)
        .catch((error: unknown) => trigger.missed(messageOf(error)))
        .finally(release);
      return success;
    },
    // A tracer that has ended holds no call.
    end: () => calls.setAim(null).then(() => success),
  };
}
