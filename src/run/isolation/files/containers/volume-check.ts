/** Keeps a test's clients from removing a volume that is older than the test, as `compose down -v` would. */
import type { Result } from '../../../../base/result.ts';
import type { VolumeRequest } from '../../../../supervisor/containers/volume-request.ts';
import type { ProcessSpec } from '../../../../supervisor/process/spec.ts';
import { ciRemedy, sharesData } from '../../policy/consent.ts';
import { consentAdvice } from '../rules.ts';

export class VolumeCheck {
  /**
   * The volumes of each engine before the test's first request, by the engine's socket. The engine's own time of a creation
   * cannot tell: it has whole seconds, and the clock of a virtual machine.
   */
  readonly #before = new Map<string, Promise<Result<ReadonlyMap<string, string>, string>>>();

  /** Call this for each request, while the request is held. Resolves to the refusal, or to null. Never rejects. */
  async refusalOf(spec: ProcessSpec, { engine, removedVolumes }: VolumeRequest): Promise<string | null> {
    const listing = this.#before.getOrInsertComputed(engine.socket, () => engine.volumeCreations());
    const before = await listing;
    if (removedVolumes.length === 0 || sharesData(spec)) return null;

    const now = await engine.volumeCreations();
    const unknown = (error: string) =>
      `${spec.entry}: cannot tell whether a volume that it removes is the test's: ${error}`;
    if (!before.ok) return unknown(before.error);
    if (!now.ok) return unknown(now.error);
    const old = removedVolumes.find((name) => before.value.has(name) && before.value.get(name) === now.value.get(name));
    if (old === undefined) return null;
    return [
      `${spec.entry}: its command would remove the volume ${old}, which is older than the test`,
      '  Drop -v from the command, give the test a Compose project of its own with -p, or remove the volume if nobody needs it.',
      `  To let tests remove it, ${consentAdvice(spec.entry)}, or ${ciRemedy}.`,
    ].join('\n');
  }
}
