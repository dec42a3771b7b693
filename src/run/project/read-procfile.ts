/** Reads and parses the Procfile that the user means, and says what is wrong with it. */
import { dirname, join } from 'node:path';
import { readProjectFile } from '../../base/files/piped-files.ts';
import { err, ok, type Result } from '../../base/result.ts';
import { shellWord } from '../../base/shell/shell-word.ts';
import type { DecodedText } from '../../base/text/decode-text.ts';
import { reasonOf } from '../../base/thrown.ts';
import { type Procfile, parseProcfile } from '../../supervisor/procfile/parse.ts';
import { namesIn } from '../../supervisor/small-files.ts';
import { type Refusal, type Report, reportProblems } from '../report.ts';

/** No more Procfiles are suggested in place of a missing one. */
const choicesMax = 5;

/**
 * Returns a Procfile with at least one entry and no errors. `file` may be `-` for standard input. For a test, every
 * problem is an error, because the test would pass without the process of an ignored line.
 */
export function readProcfile(file: string, report: Report, isTest = false): Result<Procfile, Refusal> {
  const read = readProcfileText(file, report);
  if (!read.ok) return read;
  const procfile = parseProcfile(read.value.name, read.value.text);
  const problems = procfile.problems.map((problem) => (isTest ? { ...problem, severity: 'error' as const } : problem));
  return usable({ ...procfile, problems }, report);
}

/** Returns the text of the file and its name for problems. */
export function readProcfileText(
  file: string,
  report: Report,
): Result<DecodedText & { readonly name: string }, Refusal> {
  const name = file === '-' ? 'stdin' : file;
  try {
    return ok({ name, ...readProjectFile(file) });
  } catch (error) {
    report(`${name}: ${reason(file, error)}`);
    return err('failed');
  }
}

/** Says the problems of a Procfile. Returns it if it has entries and no errors. */
export function usable(procfile: Procfile, report: Report): Result<Procfile, Refusal> {
  reportProblems(procfile.problems, report);
  if (procfile.problems.some((problem) => problem.severity === 'error')) return err('usage');
  if (procfile.entries.length === 0) {
    report(`${procfile.file}: no valid entry: write a line such as \`web: node server.js\``);
    return err('failed');
  }
  return ok(procfile);
}

function reason(file: string, error: unknown): string {
  const code = error instanceof Error && 'code' in error ? error.code : null;
  switch (code) {
    case 'ENOENT': {
      const advice =
        choiceIn(dirname(file)) ?? 'create it, name another with -f, or start a cluster without one: --members 3';
      return `no such file: ${advice}`;
    }
    case 'EISDIR':
      return `is a folder: ${choiceIn(file) ?? 'name the file in it with -f'}`;
    case 'EACCES':
      return 'permission denied';
    default:
      return `cannot be read: ${reasonOf(error)}`;
  }
}

/** Matches the names of backups, as editors and patch leave them. They may have entries that are gone. */
const backup = /(?:~|\.(?:bak|old|orig|rej))$/;

/** Returns the paths of the Procfiles in a folder, such as Procfile.dev. None if it cannot be read. */
export function procfilesIn(folder: string): readonly string[] {
  const names = namesIn(folder).filter((name) => /^procfile|\.procfile$/i.test(name) && !backup.test(name));
  return names.sort().map((name) => join(folder, name));
}

/** Suggests the Procfiles that a folder does have. Null if it has none. */
function choiceIn(folder: string): string | null {
  const flags = procfilesIn(folder).map((file) => `-f ${shellWord(file)}`);
  return flags.length === 0 ? null : `did you mean ${flags.slice(0, choicesMax).join(' or ')}?`;
}
