/** Passes the text of piped files on to another process of this program, through its standard input. */
import type { ChildProcess } from 'node:child_process';
import { pipedFiles, pipedFilesVariable } from './piped-files.ts';

export interface PipeHandover {
  /** For the child's environment. */
  readonly env: Readonly<Record<string, string>>;
  readonly stdin: 'pipe' | 'ignore';
  /** Call this right after the spawn. */
  send(child: ChildProcess): void;
}

export function pipeHandover(): PipeHandover {
  const files = pipedFiles();
  if (Object.keys(files).length === 0) return { env: {}, stdin: 'ignore', send: ({ stdin }) => void stdin?.end() };
  return {
    env: { [pipedFilesVariable]: '1' },
    stdin: 'pipe',
    // The exit of a child that does not read is reported by its owner.
    send: ({ stdin }) => void stdin?.on('error', () => {}).end(JSON.stringify(files)),
  };
}
