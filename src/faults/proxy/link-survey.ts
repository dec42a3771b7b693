/** What the connections between one caller and one server reveal: their protocol, and whether the caller writes. Pure. */
import type { CallFacts, LinkProtocol } from '../../supervisor/observe/model.ts';
import type { Direction } from '../model/link-backend.ts';
import type { WriteDetector } from '../protocols/first-write.ts';
import { type Opening, OpeningReader } from '../protocols/opening.ts';

export type SurveyFacts = Pick<CallFacts, 'protocol' | 'isEncrypted' | 'hasWritten' | 'inSteps' | 'findsPrimary'>;

/**
 * Reads a chunk of one connection. Returns false once the survey needs no further chunks, which keeps the survey off
 * the hot path.
 */
export type ConnectionSurvey = (direction: Direction, chunk: Buffer) => boolean;

export type WriteDetectors = (protocol: LinkProtocol) => WriteDetector | null;

/** If a server has several protocols, as a database with a port for metrics does, the last in this list is reported. */
const protocolOrder: readonly (LinkProtocol | undefined)[] = [
  undefined,
  'other',
  'encrypted',
  'mysql',
  'redis',
  'postgres',
];

const primaryRequest = /^\*\d+\r\n\$\d+\r\n(?:sentinel|cluster\r\n\$\d+\r\n(?:slots|shards|nodes))\r\n/im;

export class LinkSurvey {
  readonly #onChange: () => void;
  #facts: SurveyFacts = {};

  /** `onChange` is called after each change of `facts`. */
  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get facts(): SurveyFacts {
    return this.#facts;
  }

  /**
   * Without `detectors`, the survey ends with the opening. With `detectors`, the survey ends with the first write on
   * the link for which `areStepsRunning` is true.
   */
  connect(
    detectors: WriteDetectors | null,
    onOpening: (opening: Opening) => void,
    areStepsRunning = () => false,
  ): ConnectionSurvey {
    const reader = new OpeningReader();
    /** The caller's chunks up to the opening, which takes only some bytes. */
    const requests: Buffer[] = [];
    let detector: WriteDetector | null = null;
    return (direction, chunk) => {
      if (direction === 'up') requests.push(chunk);
      if (detector === null) {
        const opening = reader.read(direction, chunk);
        if (opening === null) return true;
        this.#noteOpening(opening);
        onOpening(opening);
        detector = detectors && (opening.isEncrypted ? () => false : detectors(opening.protocol));
      }
      if (detector === null || this.#facts.inSteps === 'writes') return false;
      const chunks = requests.splice(0);
      if (chunks.length > 0) this.#noteRequests(chunks, chunks.filter(detector).length > 0, areStepsRunning());
      return true;
    };
  }

  #noteRequests(chunks: readonly Buffer[], hasWrite: boolean, isInSteps: boolean): void {
    const { hasWritten, inSteps, findsPrimary, protocol } = this.#facts;
    if (hasWrite && !hasWritten) this.#update({ hasWritten: true });
    if (isInSteps && (hasWrite || inSteps === undefined)) this.#update({ inSteps: hasWrite ? 'writes' : 'requests' });
    if (protocol === 'redis' && !findsPrimary && primaryRequest.test(Buffer.concat(chunks).toString('latin1')))
      this.#update({ findsPrimary: true });
  }

  #noteOpening({ protocol, isEncrypted }: Opening): void {
    if (protocolOrder.indexOf(protocol) > protocolOrder.indexOf(this.#facts.protocol)) this.#update({ protocol });
    if (isEncrypted && !this.#facts.isEncrypted) this.#update({ isEncrypted });
  }

  #update(change: SurveyFacts): void {
    this.#facts = { ...this.#facts, ...change };
    this.#onChange();
  }
}
