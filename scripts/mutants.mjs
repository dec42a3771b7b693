// Reads planted bugs: texts that replace others in the source while it is bundled. A file holds many:
//
//   # name: what is wrong          (or "# name, 5 members: what is wrong" if smaller clusters cannot show it)
//   --- end/of/path.ts
//   - a line of the source, whatever its indentation
//   + what replaces it
//
// Lines that begin with a space are context. A mutant may change several places, each after an empty line or another file name.
import { readdirSync, readFileSync } from 'node:fs';
import { join, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('..', import.meta.url));
/** The bugs that the simulator finds. */
const simulated = join(root, 'test', 'simulator', 'mutants');

/** Returns the mutants in a folder by name, with their edits (edited-sources.mjs). Throws if one does not match the current source. */
export function readMutants(folder = simulated) {
  const sources = readdirSync(join(root, 'src'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name.endsWith('.ts'))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)).split(sep).join('/'));
  const mutants = new Map();
  for (const file of readdirSync(folder).filter((name) => name.endsWith('.txt'))) {
    for (const mutant of parse(readFileSync(join(folder, file), 'utf8'), file)) {
      if (mutants.has(mutant.name)) throw new Error(`${file}: there are two mutants ${mutant.name}`);
      mutants.set(mutant.name, { ...mutant, edits: editsOf(mutant, sources) });
    }
  }
  return mutants;
}

function parse(text, file) {
  const mutants = [];
  let hunk = null;
  let path = '';
  for (const [at, line] of text.split('\n').entries()) {
    const wrong = (what) => new Error(`${file}:${at + 1}: ${what}: ${line}`);
    const begin = /^# ([a-z0-9-]+)(?:, (\d) members)?: (.+)$/.exec(line);
    if (begin !== null) {
      mutants.push({ name: begin[1], members: Number(begin[2] ?? 3), what: begin[3], hunks: [] });
      hunk = null;
    } else if (line.startsWith('--- ')) {
      path = line.slice(4);
      hunk = null;
    } else if (line.trim() === '') hunk = null;
    else {
      const mutant = mutants.at(-1);
      if (mutant === undefined || path === '' || !/^[-+ ]/.test(line)) throw wrong('no line of a mutant');
      if (hunk === null) {
        hunk = { path, before: [], after: [] };
        mutant.hunks.push(hunk);
      }
      const content = line.slice(1).trim();
      if (line[0] !== '+') hunk.before.push(content);
      if (line[0] !== '-') hunk.after.push(content);
    }
  }
  return mutants;
}

function editsOf({ name, hunks }, sources) {
  const edits = new Map();
  for (const { path, before, after } of hunks) {
    if (before.join('\n') === after.join('\n')) throw new Error(`${name}: an edit of ${path} changes nothing`);
    const found = sources.filter((source) => source.endsWith(`/${path}`));
    if (found.length !== 1) throw new Error(`${name}: ${path} is the end of ${found.length} paths`);
    const [source] = found;
    const earlier = edits.get(source) ?? ((text) => text);
    edits.set(source, (text) => replaceOnce(earlier(text), before, after, `${name}: ${source}`));
    // Tried at once, so that a mutant that does not match is reported here and not in the middle of a bundle.
    edits.get(source)(readFileSync(join(root, source), 'utf8'));
  }
  return edits;
}

function replaceOnce(text, before, after, where) {
  const lines = text.split('\n');
  const places = [...lines.keys()].filter((at) => before.every((line, i) => lines[at + i]?.trim() === line));
  if (places.length !== 1) throw new Error(`${where} has ${places.length} places with ${JSON.stringify(before)}`);
  lines.splice(places[0], before.length, ...after);
  return lines.join('\n');
}
