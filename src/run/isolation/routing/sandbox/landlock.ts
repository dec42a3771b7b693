/** The sandbox of Linux: see landlock.c. */
import { ok, type Result } from '../../../../base/result.ts';
import { openCProgram } from '../../../programs/c-program.ts';
import { programsFolder } from '../../../programs/programs.ts';
import type { TestSockets } from '../../servers/test-sockets.ts';
import { LandlockLog } from './landlock-log.ts';
import type { DenialLog, Denied, Mechanism } from './mechanism.ts';

/** The error says why it cannot be used. */
export async function openLandlock(testSockets: TestSockets): Promise<Result<Mechanism, string>> {
  const program = await openCProgram(programsFolder, 'landlock');
  if (!program.ok) return program;
  const wrapperOf = ({ ports }: Denied, options: readonly string[] = []) => [
    program.value.path,
    ...options,
    ports.join(),
  ];
  const withoutLibrary = (reason: string): DenialLog => ({
    wrapperFor: (denied) => wrapperOf(denied),
    calls: async () => [],
    unreported: async () => `any call without its library (${reason})`,
    mayHaveDenied: () => true,
    close: () => {},
  });
  return ok({
    deniesSockets: false,
    error: 'Permission denied',
    code: 'EACCES',
    wrapperFor: (denied) => wrapperOf(denied),
    async openLog() {
      const library = await openCProgram(programsFolder, 'landlock-log.so');
      if (!library.ok) return withoutLibrary(library.error);
      const log = new LandlockLog(wrapperOf, library.value);
      testSockets.announceFolder(log.folder);
      return log;
    },
    close: program.value.close,
  });
}
