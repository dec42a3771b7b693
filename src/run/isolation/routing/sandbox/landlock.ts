/** The sandbox of Linux: see landlock.c. */
import { ok, type Result } from '../../../../base/result.ts';
import { openCProgram } from '../../../programs/c-program.ts';
import { programsFolder } from '../../../programs/programs.ts';
import type { Mechanism } from './mechanism.ts';

/** The error says why it cannot be used. */
export async function openLandlock(): Promise<Result<Mechanism, string>> {
  const program = await openCProgram(programsFolder, 'landlock');
  if (!program.ok) return program;
  const { path, close } = program.value;
  return ok({
    deniesSockets: false,
    error: 'Permission denied',
    code: 'EACCES',
    wrapperFor: ({ ports }) => [path, ports.join()],
    // Only root may read the audit log.
    denials: async () => null,
    close,
  });
}
