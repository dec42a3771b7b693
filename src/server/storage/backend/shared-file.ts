/** A file with several users. It is closed when the last of them releases it. */
import type { DiskFile } from '../../../base/ports.ts';

export class SharedFile {
  readonly file: DiskFile;
  #users = 1;

  constructor(file: DiskFile) {
    this.file = file;
  }

  use(): this {
    this.#users++;
    return this;
  }

  /**
   * Must be called once per user. Resolves when the file is closed, if this was the last user. Never rejects, because every commit
   * was synced or has failed before.
   */
  async release(): Promise<void> {
    this.#users--;
    if (this.#users === 0) await this.file.close().catch(() => undefined);
  }
}
