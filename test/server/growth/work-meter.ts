/**
 * Loads a module with everything that it imports, and counts its work: each call, each round of a loop, each step of a regular expression,
 * and the bytes that Node copies for it. The code's `performance.now()` runs by that count, so no result depends on the machine.
 */
import { createRequire } from 'node:module';
import { buildSync } from 'esbuild';
import { parseAst } from 'vitest/node';
import { countingSearch } from './regexp-steps.ts';

/** A slow machine does this much in a millisecond. */
export const workPerMs = 20_000;

/** Node's functions that take time for each byte. They return the bytes or their number. */
const copying = new Set(['byteLength', 'concat', 'copy', 'from', 'split', 'toString']);
const bytesPerUnit = 32;

/** The steps of regular expressions are machine code, and much faster than calls. */
const stepsPerUnit = 16;
const stepsPerCharMax = 50;

export class WorkMeter {
  work = 0;
  readonly #searches = new Map<string, ReturnType<typeof countingSearch>>();

  /** Returns the exports of a file. */
  load(file: string): unknown {
    const supported = { 'dynamic-import': false };
    const built = buildSync({ entryPoints: [file], bundle: true, platform: 'node', write: false, supported });
    const module = { exports: {} };
    const run = new Function('module', 'require', 'performance', 'meter', counted(built.outputFiles[0]?.text ?? ''));
    // The code that the module generates counts, too.
    const vm = { runInThisContext: (code: string) => new Function('meter', `return ${counted(code)}`)(this) };
    const load = createRequire(file);
    run(module, (name: string) => (name === 'node:vm' ? vm : load(name)), { now: () => this.work / workPerMs }, this);
    return module.exports;
  }

  /** Called by the loaded code. */
  copied<T>(result: T): T {
    this.work += (typeof result === 'number' ? result : (Object(result).length ?? 0)) / bytesPerUnit;
    return result;
  }

  /** Called by the loaded code. All methods that take a pattern call its `exec`. */
  pattern(pattern: RegExp): RegExp {
    const search = this.#searches.get(String(pattern)) ?? countingSearch(pattern);
    this.#searches.set(String(pattern), search);
    pattern.exec = (text) => {
      // A search that is far from linear is given up, so that its test fails soon. It counts as if it were quadratic.
      const stepsMax = stepsPerCharMax * (text.length + 1);
      const steps = search(text, pattern.global || pattern.sticky ? pattern.lastIndex : 0, stepsMax);
      this.work += (steps > stepsMax ? stepsMax * text.length : steps) / stepsPerUnit;
      return steps > stepsMax ? null : RegExp.prototype.exec.call(pattern, text);
    };
    return pattern;
  }
}

/** The little that is needed of a node of the syntax tree. */
interface Syntax {
  readonly type?: string;
  readonly start: number;
  readonly end: number;
  readonly body?: Syntax;
  readonly regex?: object;
  readonly callee?: { readonly property?: { readonly name?: string } };
}

/** Returns the code with calls of `meter` in it. */
function counted(code: string): string {
  const insertions: (readonly [at: number, text: string])[] = [];
  const visit = (node: Syntax): void => {
    const [around, before, after] = wrapping(node) ?? [];
    if (around !== undefined) insertions.push([around.start, before ?? '']);
    for (const child of Object.values(node)) if (typeof child === 'object' && child !== null) visit(child);
    if (around !== undefined) insertions.push([around.end, after ?? '']);
  };
  visit(parseAst(code) as unknown as Syntax); // only the bodies of loops and functions are used, and those are nodes
  let from = 0;
  const pieces = insertions
    .sort(([a], [b]) => a - b)
    .map(([at, text]) => {
      const piece = code.slice(from, at) + text;
      from = at;
      return piece;
    });
  return pieces.join('') + code.slice(from);
}

function wrapping(node: Syntax): readonly [around: Syntax, before: string, after: string] | null {
  const { type = '', body } = node;
  if (node.regex !== undefined) return [node, ' meter.pattern(', ')'];
  if (type === 'CallExpression' && copying.has(node.callee?.property?.name ?? '')) return [node, ' meter.copied(', ')'];
  if (body === undefined || !/^(For|While|DoWhile)|Function/.test(type)) return null;
  return body.type?.endsWith('Statement') ? [body, '{meter.work++;', '}'] : [body, '(meter.work++,', ')'];
}
