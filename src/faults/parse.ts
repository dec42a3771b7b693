/** Parses the words of a fault, such as `partition --isolate leader`. The error is a sentence that says what is possible. Pure. */
import { unreachable } from '../base/assert.ts';
import { err, ok, type Result } from '../base/result.ts';
import { type FaultCommand, type FaultVerb, faultVerbs } from './command.ts';
import { flapMinMs, forMaxMs } from './limits.ts';
import {
  alarmCommand,
  alarmFlags,
  clusterCommand,
  defragCommand,
  electionsCommand,
  electionsFlags,
  outdateCommand,
  outdateFlags,
  removeCommand,
  removeFlags,
  replaceCommand,
  replaceFlags,
} from './parse-cluster.ts';
import { delayCommand, linkFlags, lossCommand, partitionCommand, partitionFlags } from './parse-links.ts';
import {
  clockCommand,
  clockFlags,
  damageCommand,
  damageFlags,
  diskCommand,
  diskFlags,
  killCommand,
  killFlags,
  processCommand,
} from './parse-members.ts';
import { limitCommand, limitFlags, throttleCommand, throttleFlags } from './parse-resources.ts';
import { type Flags, formatMs, milliseconds, splitWords, type Words } from './words.ts';

/** The flags of each verb. Completion offers them, and error messages name them. */
export const faultFlags: Readonly<Record<FaultVerb, Flags>> = {
  kill: killFlags,
  stop: { for: 'value' },
  restart: {},
  pause: { for: 'value' },
  resume: {},
  'move-leader': {},
  partition: partitionFlags,
  delay: linkFlags,
  loss: linkFlags,
  disk: diskFlags,
  clock: clockFlags,
  damage: damageFlags,
  replace: replaceFlags,
  outdate: outdateFlags,
  remove: removeFlags,
  alarm: alarmFlags,
  compact: {},
  defrag: {},
  'rolling-restart': {},
  elections: electionsFlags,
  throttle: throttleFlags,
  limit: limitFlags,
  heal: { all: 'none' },
  list: {},
};

/** Whether a fault can be limited with `--for`. Others are over at once, or cannot be undone. */
export function takesTime(verb: string | undefined): boolean {
  const known = faultVerbs.find((one) => one === verb);
  return known !== undefined && 'for' in faultFlags[known];
}

/** Parses a command. `words` begin with the verb. */
export function parseFault(words: readonly string[]): Result<FaultCommand, string> {
  const [first, ...rest] = words;
  const verb = faultVerbs.find((one) => one === first);
  if (verb === undefined) {
    const said = first === undefined ? 'fault needs a verb' : `fault: there is no ${first}`;
    return err(`${said}; there are ${faultVerbs.join(', ')}`);
  }
  const parsed = splitWords(verb, faultFlags[verb], rest);
  if (!parsed.ok) return parsed;
  const command = commandOf(verb, parsed.value);
  if (!command.ok) return err(`fault ${verb}: ${command.error}`);
  const forMs = timeOf(parsed.value, 'for', 1);
  const flapMs = timeOf(parsed.value, 'flap', flapMinMs);
  for (const time of [forMs, flapMs]) if (!time.ok) return err(`fault ${verb}: ${time.error}`);
  return ok({
    ...command.value,
    ...(forMs.ok && forMs.value !== null && { forMs: forMs.value }),
    ...(flapMs.ok && flapMs.value !== null && { flapMs: flapMs.value }),
  });
}

function timeOf({ flags }: Words, name: string, minMs: number): Result<number | null, string> {
  const text = flags.get(name)?.at(-1);
  if (text === undefined) return ok(null);
  const ms = milliseconds(text, forMaxMs);
  return ms === null || ms < minMs
    ? err(`--${name} ${text}: expected a time such as 5s or 500ms, of ${formatMs(forMaxMs)} at most`)
    : ok(ms);
}

function commandOf(verb: FaultVerb, words: Words): Result<FaultCommand, string> {
  switch (verb) {
    case 'kill':
      return killCommand(words);
    case 'stop':
    case 'restart':
    case 'pause':
    case 'resume':
      return processCommand(verb, words);
    case 'move-leader':
      return words.operands.length > 1
        ? err('it takes one name at most')
        : ok({ type: 'move-leader', to: words.operands[0] ?? null });
    case 'partition':
      return partitionCommand(words);
    case 'delay':
      return delayCommand(words);
    case 'loss':
      return lossCommand(words);
    case 'disk':
      return diskCommand(words);
    case 'clock':
      return clockCommand(words);
    case 'damage':
      return damageCommand(words);
    case 'replace':
      return replaceCommand(words);
    case 'outdate':
      return outdateCommand(words);
    case 'remove':
      return removeCommand(words);
    case 'alarm':
      return alarmCommand(words);
    case 'compact':
    case 'rolling-restart':
      return clusterCommand(verb, words);
    case 'defrag':
      return defragCommand(words);
    case 'elections':
      return electionsCommand(words);
    case 'throttle':
      return throttleCommand(words);
    case 'limit':
      return limitCommand(words);
    case 'heal':
      return healCommand(words);
    case 'list':
      return words.operands.length > 0 ? err('it takes no words') : ok({ type: 'list' });
    default:
      return unreachable(verb);
  }
}

function healCommand({ operands, flags }: Words): Result<FaultCommand, string> {
  const all = flags.has('all') || (operands.length === 1 && operands[0] === 'all');
  if (all) {
    return flags.has('all') && operands.length > 0 ? err('--all takes no ids') : ok({ type: 'heal', ids: 'all' });
  }
  return operands.length === 0
    ? err('say which, as in heal f1, or heal --all')
    : ok({ type: 'heal', ids: [...new Set(operands)] });
}
