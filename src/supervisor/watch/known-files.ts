/** A set of absolute paths, from which a folder is removed in time that depends only on what is in it. Pure. */
import { dirname } from 'node:path';

export class KnownFiles {
  readonly #files = new Set<string>();
  /** The files and folders directly in each folder. */
  readonly #children = new Map<string, Set<string>>();

  get size(): number {
    return this.#files.size;
  }

  add(file: string): void {
    this.#files.add(file);
    for (let path = file, parent = dirname(file); parent !== path; path = parent, parent = dirname(parent)) {
      const children = this.#children.get(parent);
      this.#children.set(parent, (children ?? new Set<string>()).add(path));
      if (children !== undefined) return;
    }
  }

  /** Removes a file, or all files below a folder, and returns them. */
  remove(path: string): readonly string[] {
    const below = [...(this.#children.get(path) ?? [])].flatMap((child) => this.remove(child));
    this.#children.delete(path);
    this.#children.get(dirname(path))?.delete(path);
    return this.#files.delete(path) ? [path, ...below] : below;
  }
}
