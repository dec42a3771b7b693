/** Loads the large bundles that a program needs only in some runs, such as chaos.js, with their compiled code. */
import { join } from 'node:path';
import { CachedScript } from './code-cache.ts';

export class LateBundles {
  readonly #folder: string;
  readonly #require: NodeJS.Require;
  readonly #loaded = new Map<string, { readonly script: CachedScript; readonly module: { exports: unknown } }>();
  #isWarm = false;

  /** `require` is the require function of a file in `folder`. */
  constructor(folder: string, require: NodeJS.Require) {
    this.#folder = folder;
    this.#require = require;
  }

  /** Returns the exports of NAME.js, which runs only once. Throws what the bundle throws. */
  load(name: string): unknown {
    const known = this.#loaded.get(name);
    if (known !== undefined) return known.module.exports;
    const bundle = join(this.#folder, `${name}.js`);
    const script = new CachedScript(bundle, name);
    const module = { exports: {} };
    script.run()(module.exports, this.#require, module, bundle, this.#folder);
    // An installer may not have written the file's text yet.
    if (Object.keys(module.exports).length > 0) this.#loaded.set(name, { script, module });
    return module.exports;
  }

  /** Keeps the compiled code of the bundles when the process exits, because a scenario does most of its work after its processes have started. */
  warmedUp(): void {
    if (this.#isWarm) return;
    this.#isWarm = true;
    // This precedes the listeners that would write a cold cache.
    process.prependOnceListener('exit', () => {
      for (const { script } of this.#loaded.values()) script.warmedUp();
    });
  }
}
