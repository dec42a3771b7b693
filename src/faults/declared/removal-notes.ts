/** An empty file in the state folder for each member of a declared cluster that may be removed. It outlasts the run. */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { shellWord } from '../../base/shell/shell-word.ts';
import { removeIfThere } from '../../supervisor/small-files.ts';

function noteOf(stateDir: string, member: string): string {
  return join(stateDir, `${member}.missing`);
}

/** Throws if the note cannot be written. */
export function noteRemoval(stateDir: string, member: string, isRemoved: boolean): void {
  if (isRemoved) {
    mkdirSync(stateDir, { recursive: true });
    writeFileSync(noteOf(stateDir, member), '');
  } else removeIfThere(noteOf(stateDir, member));
}

/** Returns a warning with the remedy for each of these members that has a note. A temporary state folder is not part of the remedy. */
export function removalWarnings(stateDir: string, members: readonly string[], isTemporary: boolean): readonly string[] {
  return members
    .filter((member) => existsSync(noteOf(stateDir, member)))
    .map((member) => {
      const byHand = isTemporary ? '' : ` and delete ${noteOf(stateDir, member)}`;
      return `${member} may be missing from its cluster, because a change of members is unfinished: while the cluster runs, add it with clusterctl fault replace ${shellWord(member)}, or add it yourself${byHand}`;
    });
}
