/** Parses the words of faults that take resources from a process: CPU time, open files, memory. Pure. */
import { err, ok, type Result } from '../base/result.ts';
import type { FaultCommand } from './command.ts';
import { type Flags, flagValue, shareOf, type Words } from './words.ts';

export const throttleFlags: Flags = { for: 'value' };
export const limitFlags: Flags = { files: 'optional', memory: 'value', for: 'value' };

export function throttleCommand({ operands }: Words): Result<FaultCommand, string> {
  const target = operands.find((word) => shareOf(word) === null);
  const share = operands.map(shareOf).find((one) => one !== null) ?? null;
  if (operands.length !== 2 || target === undefined || share === null || share === 1) {
    return err('say whom, and which share of the time is left, as in throttle leader 20%');
  }
  return ok({ type: 'throttle', target, share });
}

const units = { K: 1024, M: 1024 ** 2, G: 1024 ** 3 } as const;

export function limitCommand(words: Words): Result<FaultCommand, string> {
  const [target, another] = words.operands;
  if (target === undefined || another !== undefined) return err('say whom, as in limit leader --files');
  const [files, memory] = [flagValue(words, 'files'), flagValue(words, 'memory')];
  if (files !== null && memory !== null) return err('--files and --memory are two faults: inject one after the other');
  if (files !== null) {
    return /^\d{0,6}$/.test(files)
      ? ok({ type: 'limit', target, limit: { resource: 'files', more: Number(files) } })
      : err(`--files ${files}: expected how many more it may open, such as 10, or nothing for none`);
  }
  if (memory === null) return err('say what is limited: --files, or --memory 100M');
  const more = parseMemory(memory);
  return more.ok
    ? ok({ type: 'limit', target, limit: { resource: 'memory', more: more.value } })
    : err(`--memory ${more.error}`);
}

/** Returns the number of bytes that a text such as `100M` names. */
export function parseMemory(text: string): Result<number, string> {
  const [, digits, unit] = /^(\d{1,6})([KMG])$/.exec(text) ?? [];
  return digits !== undefined && (unit === 'K' || unit === 'M' || unit === 'G')
    ? ok(Number(digits) * units[unit])
    : err(`${text}: expected how much more it may take, such as 100M`);
}
