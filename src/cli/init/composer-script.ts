/** Converts the `dev` script of a `composer.json`, with which Laravel runs its server, queue and front end. Pure. */
import * as z from 'zod';
import { parseObject } from '../../base/json/json-check.ts';
import { type ScriptProcesses, toProcess } from './package-scripts.ts';
import { type Scripts, splitScript } from './parallel-script.ts';

const devSchema = z.object({ scripts: z.object({ dev: z.union([z.string(), z.array(z.string())]) }) });
/** The name under which the script joins those of `package.json`, which has a `dev` of its own. */
const scriptName = 'composer dev';

/** `scripts` and `manager` are those of the `package.json` in the same folder. */
export function fromComposer(json: string, scripts: Scripts, manager: string): ScriptProcesses {
  const manifest = parseObject(json.trim() || '{}');
  const read = devSchema.safeParse(manifest);
  const text = [read.data?.scripts.dev ?? []]
    .flat()
    .filter((line) => !line.endsWith('::disableProcessTimeout'))
    .join('\n');
  if (text === '')
    return { text, processes: [], notes: manifest === null ? ['not read, because it is not a JSON object'] : [] };
  const split = splitScript(scriptName, new Map([...scripts, [scriptName, text.replace(/^(?:npx|bunx) /, '')]]));
  // Composer kills a script after 300 s by default.
  if (split === null)
    return {
      text,
      processes: [{ name: 'dev', command: 'composer run-script --timeout=0 dev', settings: {} }],
      notes: text.includes('concurrently')
        ? ['dev stays one entry, because it has further commands, unknown options, or a script that package.json lacks']
        : [],
    };
  const processes = split.parts.map((part) => {
    const process = toProcess(part, scripts, manager);
    if ('script' in part) return process;
    return {
      ...process,
      settings: part.command.startsWith('php ') ? {} : { env: { PATH: './vendor/bin:./node_modules/.bin:$PATH' } },
    };
  });
  return { text, processes, notes: split.notes.filter((note) => !note.includes('npm_')) };
}
