/** Reads the commands for faults as people name them: by a ready-made set, by a file, or within a scenario. */
import { resolve } from 'node:path';
import * as z from 'zod';
import { readYaml } from '../../base/files/checked-yaml.ts';
import { formatProblem } from '../../base/files/problem.ts';
import { readTextFile, yamlBytesMax } from '../../base/files/text-file.ts';
import type { YamlPath } from '../../base/files/yaml.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { parseDuration } from '../../base/text/duration.ts';
import { reasonOf } from '../../base/thrown.ts';
import { type FaultCommands, withinDefaultMs } from './commands.ts';
import { readyMade } from './ready-made.ts';

const lineError = 'expected a shell command';
const line = (description: string) =>
  z
    .string({ error: lineError })
    .regex(/^\s*[^\s\0][^\0]*$/, { error: lineError })
    .describe(`${description}. It finds the member in $MEMBER, $MEMBER_ID, $MEMBER_HOST and $MEMBER_URL`);
const run = line('Carries out the fault');
const lasting = z
  .strictObject({ run, heal: line('Undoes it') }, { error: 'expected two commands, as in { run: …, heal: … }' })
  .optional();
const withinError = 'expected a time such as 30s or 5m';

export const commandsSchema = z.strictObject(
  {
    kill: lasting.describe('Kills a member, and starts it again'),
    stop: lasting.describe('Stops a member gracefully, and starts it again'),
    pause: lasting.describe('Suspends a member, and resumes it'),
    restart: z
      .strictObject({ run }, { error: 'expected a command, as in { run: … }' })
      .optional()
      .describe('Restarts a member'),
    partition: lasting.describe('Isolates a member, and reconnects it'),
    within: z
      .string({ error: withinError })
      .regex(/^[1-9]\d{0,3}(?:ms|s|m)$/, { error: withinError })
      .optional()
      .describe('How long a command, its effect, and the return of a member may each take (default 1m)'),
  },
  { error: 'expected commands, as in { kill: { run: …, heal: … } }' },
);

export type WrittenCommands = z.output<typeof commandsSchema>;

/** Returns the keys that are known at a path within the commands. */
export function commandKeysAt([kind]: YamlPath): readonly string[] {
  return kind === undefined ? Object.keys(commandsSchema.shape) : kind === 'restart' ? ['run'] : ['run', 'heal'];
}

/** A string is the name of a ready-made set, or else a path from `folder`. The error is for the user. */
export function readCommands(named: string | WrittenCommands, folder: string): Result<FaultCommands, string> {
  if (typeof named !== 'string') return ok(commandsOf(named));
  const known = readyMade.get(named);
  if (known !== undefined) return ok(known);
  let text: string;
  try {
    text = readTextFile(resolve(folder, named), yamlBytesMax).text;
  } catch (error) {
    return err(`expected ${[...readyMade.keys()].join(', ')} or a file with commands: ${named}: ${reasonOf(error)}`);
  }
  const read = readYaml(named, text, {
    schema: commandsSchema,
    keysAt: commandKeysAt,
    nameOf: (path) => path.join('.'),
  });
  return read.ok ? ok(commandsOf(read.value.data)) : err(read.error.map(formatProblem).join('\n'));
}

function commandsOf({ within = '', ...kinds }: WrittenCommands): FaultCommands {
  const time = parseDuration(within);
  return {
    kinds: new Map(Object.entries(kinds).flatMap(([kind, lines]) => (lines === undefined ? [] : [[kind, lines]]))),
    withinMs: time.ok ? Number(time.value / 1_000_000n) : withinDefaultMs,
  };
}
