/** Notices that a link gives the Procfile of a checkout a second name, under which it runs already. */
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import { readOrigins } from '../../supervisor/control/origin.ts';
import { realPath, type Source, sourceText } from '../../supervisor/control/path.ts';
import { isAlive } from '../../supervisor/process/alive.ts';
import { nearby } from '../control/control-target.ts';

/** A run from another folder is that of another checkout, which may share the file. */
export function linkedRunWarnings(source: Source): readonly Qualifier[] {
  if (source.type !== 'procfile') return [];
  const [name, file, here] = [sourceText(source), realPath(source.file), realPath('.')];
  return readOrigins().flatMap(({ source: other, pid, folders }) => {
    if (other.type !== 'procfile' || !isAlive(pid) || !folders.map(realPath).includes(here)) return [];
    if (sourceText(other) === name || realPath(other.file) !== file) return [];
    const text = `process ${pid} already runs the same file as ${nearby(sourceText(other))}: this is a second run`;
    return qualifier('other-run', text);
  });
}
