/**
 * The tools of `clusterctl mcp`. Each is a command of clusterctl, so that agents and people get the same output and
 * errors. An agent's input becomes the value of a flag or follows `--`, where it can never select another run or
 * another command. Pure.
 */

import { z } from 'zod';
import { verbs } from '../../faults/table.ts';
import { instancesMax } from '../../supervisor/formation.ts';

export interface Tool<Input extends z.ZodObject = z.ZodObject> {
  readonly description: string;
  readonly input: Input;
  /** What the tool changes. A tool with its own run does not get the flags that select the user's run. */
  readonly changes: 'nothing' | 'the run' | 'a run of its own';
  /** Returns the command line, without the program's name. */
  words(input: z.output<Input>): readonly string[];
}

/** Keeps responses small enough for a model's context. */
const logLinesMax = 1_000;
const waitSecondsMax = 600;

/** The operating system refuses NUL, and much longer arguments. */
const word = z
  .string()
  .min(1)
  .max(4_096)
  .refine((text) => !text.includes('\0'), 'must not contain NUL');
const names = z
  .array(word)
  .max(100)
  .describe('Names of processes as status lists them, of Procfile entries, or of groups');

export const tools: Readonly<Record<string, Tool>> = {
  status: tool({
    description: 'Lists the processes of the run with state, readiness, port and last exit, and the active faults.',
    input: z.strictObject({
      cluster: z.boolean().default(false).describe('Show the members of the clusters instead: role, term, address'),
    }),
    changes: 'nothing',
    words: ({ cluster }) => ['status', `--cluster=${cluster}`],
  }),
  logs: tool({
    description: 'Returns the last lines that processes have printed, also after the run has ended.',
    input: z.strictObject({
      names: names.default([]),
      lines: z.int().min(1).max(logLinesMax).default(100).describe('How many lines to return at most'),
      grep: word.optional().describe('Only lines that match this JavaScript regular expression'),
      since: word.optional().describe('Only lines of this last period, such as 30s or 5m'),
    }),
    changes: 'nothing',
    words: ({ names, ...flags }) => ['logs', ...flagWords(flags), '--', ...names],
  }),
  timeline: tool({
    description: 'Shows who led when, with the elections, faults, starts and exits in between.',
    input: z.strictObject({}),
    changes: 'nothing',
    words: () => ['timeline'],
  }),
  wait: tool({
    description: 'Returns once the condition holds. Without names, it must hold for the whole run.',
    input: z.strictObject({
      for: z.enum(['ready', 'leader', 'new-leader', 'caught-up', 'exit']).default('ready'),
      names: names.default([]),
      timeoutSeconds: z.int().min(1).max(waitSecondsMax).default(30),
    }),
    changes: 'nothing',
    words: (input) => ['wait', `--for=${input.for}`, `--timeout=${input.timeoutSeconds}s`, '--', ...input.names],
  }),
  restart: tool({
    description:
      'Restarts processes, or starts those that have stopped; without names, all. Reports an invalid settings file, ' +
      'and a process that exits at once, with its output. Call wait if a process is not ready yet.',
    input: z.strictObject({
      names: names.min(1).optional(),
      rolling: z.boolean().default(false).describe('One process at a time, each once the one before is ready'),
    }),
    changes: 'the run',
    words: ({ names = [], rolling }) => ['restart', `--rolling=${rolling}`, '--', ...names],
  }),
  stop: tool({
    description:
      'Stops the named processes and keeps the run alive, so that restart can start them again. ' +
      'Without names, ends the whole run, which no tool can start again.',
    input: z.strictObject({ names: names.min(1).optional() }),
    changes: 'the run',
    words: ({ names = [] }) => ['stop', '--', ...names],
  }),
  scale: tool({
    description: 'Changes how many instances of Procfile entries run, or how many members a generated cluster has.',
    input: z.strictObject({
      counts: z.record(word, z.int().min(0).max(instancesMax)).describe('Such as {"web": 3, "worker": 0}'),
    }),
    changes: 'the run',
    words: ({ counts }) => ['scale', '--', ...Object.entries(counts).map(([entry, count]) => `${entry}=${count}`)],
  }),
  reload: tool({
    description:
      'Reads the Procfile, clusterctl.yaml and the env files again, and starts, stops or restarts what has changed.',
    input: z.strictObject({}),
    changes: 'the run',
    words: () => ['reload'],
  }),
  fault: tool({
    description: [
      'Injects a fault, and returns once it has an effect. It lasts until heal, or for as long as --for 5s says.',
      'NAME is a process, or leader, follower or random. The faults are:',
      ...verbs.map(({ usage }) => usage),
    ].join('\n'),
    input: z.strictObject({
      words: z.array(word).min(1).max(100).describe('Such as ["partition", "--isolate", "leader", "--for", "10s"]'),
    }),
    changes: 'the run',
    words: ({ words }) => ['fault', '--', ...words],
  }),
  heal: tool({
    description: 'Ends one fault, or all of them.',
    input: z.strictObject({ id: word.optional().describe('The id that fault or status reported; without it, all') }),
    changes: 'the run',
    words: ({ id = '--all' }) => ['fault', '--', 'heal', id],
  }),
  run_scenario: tool({
    description:
      'Runs a chaos scenario on a new cluster, beside the run, and returns its steps, checks and verdict. It may take minutes. ' +
      'Exit code 1 means that it failed, 2 that the file has mistakes, and 3 that it was inconclusive.',
    input: z.strictObject({
      file: word.describe('Path of the scenario, a YAML file'),
      seed: z.int().min(0).optional().describe('Repeats the random choices of an earlier run'),
    }),
    changes: 'a run of its own',
    words: ({ file, ...flags }) => ['chaos', 'run', ...flagWords(flags), '--', file],
  }),
  explore: tool({
    description:
      'Searches for faults that the application does not survive, on new clusters beside the run, and writes a scenario for each into the folder found. ' +
      'Exit code 1 means that it has found some, 2 that the file has mistakes, and 3 that it was inconclusive.',
    input: z.strictObject({
      file: word
        .optional()
        .describe('Path of a scenario without steps; without it, the Procfile with its ready checks'),
      seconds: z.int().min(1).max(3_600).default(300).describe('No trial begins after this time'),
      seed: z.int().min(0).optional().describe('Repeats the order of an earlier search'),
      plan: z.boolean().default(false).describe('Only list the trials'),
    }),
    changes: 'a run of its own',
    words: ({ file, seconds, plan, ...flags }) => [
      'chaos',
      'explore',
      `--for=${seconds}s`,
      `--plan=${plan}`,
      ...flagWords(flags),
      '--',
      ...(file === undefined ? [] : [file]),
    ],
  }),
};

/** Checks a tool against its own input, and returns it in the form that the table holds. */
function tool<Input extends z.ZodObject>(definition: Tool<Input>): Tool {
  return definition;
}

function flagWords(flags: Readonly<Record<string, string | number | undefined>>): string[] {
  return Object.entries(flags).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}=${value}`]));
}
