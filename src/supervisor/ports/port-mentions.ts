/** Finds the ports of this machine that the configuration files of a project name. */
import { readdirSync } from 'node:fs';
import { join, relative } from 'node:path';
import { tryOr } from '../../base/try-or.ts';
import { startOf } from '../process/direct-command.ts';
import { IgnoredFiles } from '../watch/ignored-files.ts';

export interface PortMention {
  readonly port: number;
  /** An absolute path. */
  readonly file: string;
  /** Counted from 1. */
  readonly line: number;
  /** The variable that the line assigns, if it has the form of an env file. */
  readonly variable: string | undefined;
}

/** These bound the delay of a start in a large repository. */
const depthMax = 3;
const foldersMax = 2_000;
const fileBytesMax = 64 * 1024;

const skippedFolder = /^(?:\..*|node_modules|vendor|dist|build|target|tmp|docs?|fixtures|testdata)$/;
const configPath =
  /(?:conf|settings|proxy|environment).*\.(?:[cm]?[jt]s|json|py|rb|php|exs)$|\.(?:ya?ml|toml|conf|cfg|ini|properties|env)$|(?:^|\/)(?:\.env\.(?!example|sample|template).*|\.\w+rc(?:\.json)?|Caddyfile|(?:package|angular|vercel)\.json)$/i;
const portPattern =
  /(?:(?:localhost|127\.0\.0\.1|0\.0\.0\.0|\[::1?\]|host\.docker\.internal|[\s}]):|(?<![a-z])port["']? *[:=] *["']?)(\d{4,5})\b/gi;

/** Skips comments, and folders that git ignores. Ignored files such as `.env.local` are read. `root` is absolute. */
export function portMentions(root: string): readonly PortMention[] {
  const ignored = new IgnoredFiles(root);
  const folders = [{ folder: root, depth: 0 }];
  const files: string[] = [];
  for (const { folder, depth } of folders)
    for (const entry of tryOr(() => readdirSync(folder, { withFileTypes: true }), [])) {
      const path = join(folder, entry.name);
      if (entry.isFile() && configPath.test(relative(root, path))) files.push(path);
      if (!entry.isDirectory() || depth === depthMax || folders.length === foldersMax) continue;
      if (!skippedFolder.test(entry.name) && !ignored.has(path, true, root))
        folders.push({ folder: path, depth: depth + 1 });
    }
  return files.flatMap(mentionsIn);
}

function mentionsIn(file: string): readonly PortMention[] {
  const lines = startOf(file, fileBytesMax)?.toString().split('\n') ?? [];
  return lines.flatMap((text, index) => {
    const code = text.replace(/(?:^|\s)(?:#|\/\/).*/, '');
    const [, variable] = /^(?:export )?(\w+)=/.exec(code) ?? [];
    return [...code.matchAll(portPattern)].map(([, port]) => ({ port: Number(port), file, line: index + 1, variable }));
  });
}
