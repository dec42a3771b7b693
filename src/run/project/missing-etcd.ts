/** Notices entries that call etcd by a path where there is none, as the Procfiles of etcd's own repository do with `bin/etcd`. */

import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { type Qualifier, qualifier } from '../../base/notices/qualifier.ts';
import type { Config } from '../../supervisor/config/settings.ts';
import { programOf, programWord, type Spec } from '../../supervisor/plan.ts';
import type { RunOptions } from '../options.ts';
import { processSettings } from './process-settings.ts';

const bundled = ['etcd', 'etcdctl', 'etcdutl'];

/** Returns a warning for each such path. A missing etcd is not an error, because another process may still build the program. */
export function missingEtcdWarnings(specs: readonly Spec[], config: Config, options: RunOptions): Qualifier[] {
  const texts = specs.flatMap((spec) => {
    const [word, program] = [programWord(spec.command), programOf(spec.command)];
    // The shell works out paths with variables.
    if (word === program || !bundled.includes(program) || /[$~`'"*]/.test(word)) return [];
    if (existsSync(resolve(processSettings(spec, config, options).cwd, word))) return [];
    return [`there is no ${word}: write \`${program}\` in its place in the Procfile, to run the bundled one`];
  });
  return [...new Set(texts)].map((text) => qualifier('missing-program', text));
}
