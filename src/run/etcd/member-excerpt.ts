/** Quotes a failed etcd by its cause, instead of its last lines of JSON. */
import { parseZapLine, type ZapLine } from '../../supervisor/observe/zap.ts';
import { OutputExcerpt } from '../../supervisor/output/excerpt.ts';
import type { ProcessSpec } from '../../supervisor/process/spec.ts';

const causeLengthMax = 2_000;

/** Returns an empty excerpt of the kind that suits the process. */
export function excerptFor(spec: ProcessSpec | undefined): OutputExcerpt {
  return spec?.endpoint == null ? new OutputExcerpt() : new MemberExcerpt();
}

/** The log record that explains its exit, and then the output that is not a record, such as a stack trace. */
export class MemberExcerpt extends OutputExcerpt {
  #cause: ZapLine | null = null;

  override add(block: Buffer): void {
    for (const line of block.toString().split(/\r?\n/).slice(0, -1)) {
      const record = parseZapLine(line);
      if (record === null) super.add(Buffer.from(`${line}\n`));
      // Without an error, the last record counts: etcd rejects its flags with a warning.
      else if (this.#cause === null || isError(record) || !isError(this.#cause)) this.#cause = record;
    }
  }

  override get text(): string {
    if (this.#cause === null || (super.text !== '' && this.#cause.level === 'info')) return super.text;
    const {
      level,
      msg,
      fields: { error, stacktrace: _, ...details },
    } = this.#cause;
    const reason = error ?? (Object.keys(details).length === 0 ? [] : JSON.stringify(details));
    const cause = [level, msg, reason].flat().join(': ').slice(0, causeLengthMax);
    return `${cause}\n${super.text}`.trimEnd();
  }
}

function isError({ level }: ZapLine): boolean {
  return level !== 'debug' && level !== 'info' && level !== 'warn';
}
