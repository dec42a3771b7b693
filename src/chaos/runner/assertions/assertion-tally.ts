/** Judges the assertions that programs report through an Antithesis SDK, one JSON object a line. Pure. */

import * as z from 'zod';
import { parseObject } from '../../../base/json/json-check.ts';
import { shortened } from '../../../base/text/shortened.ts';
import { type CheckReport, moment } from '../../result/result.ts';
import { inconclusive } from '../judge.ts';

/** No more assertions than this are reported as broken, or listed as not reached. Their files have all of them. */
const listedMax = 50;

/** Failing assertions with which an SDK gives advice about its own build. They say nothing about the application. */
const sdkAdvice = ['Go application under test compiled with CGO enabled'];

const reportSchema = z.object({
  assert_type: z.enum(['always', 'sometimes', 'reachability']),
  message: z.string(),
  /** False if the line only declares that the assertion exists. */
  hit: z.boolean(),
  must_hit: z.boolean(),
  condition: z.boolean(),
  location: z.object({ file: z.string(), begin_line: z.number() }).nullable().catch(null),
  details: z.unknown().optional(),
});
type Report = z.output<typeof reportSchema>;

export class AssertionTally {
  /** All three are keyed by the message, which names an assertion across processes and starts. */
  readonly #broken = new Map<string, CheckReport>();
  readonly #held = new Set<string>();
  readonly #unreached = new Map<string, string>();
  readonly #culprits = new Set<string>();
  readonly #reporters = new Set<string>();
  #doubt: string | null = null;

  /** Whether this program has written anything, and so has an SDK. */
  hasReported(program: string): boolean {
    return this.#reporters.has(program);
  }

  /** The programs in which an assertion is broken. */
  get culprits(): readonly string[] {
    return [...this.#culprits];
  }

  add(program: string, line: string, atMs: number): void {
    this.#reporters.add(program);
    const object = parseObject(line);
    // The SDKs also write their version, events, and hints for a fuzzer.
    if (object !== null && !('antithesis_assert' in object)) return;
    const { data } = reportSchema.safeParse(object?.['antithesis_assert']);
    if (data === undefined) this.doubt(`${program} wrote a line that is not an assertion: ${shortened(line)}`);
    else if (!sdkAdvice.includes(data.message)) this.#count(program, data, atMs);
  }

  /** Notes why an assertion may be broken unseen. */
  doubt(reason: string): void {
    this.#doubt ??= reason;
  }

  /** Returns a check for each broken assertion, and one for all others. There are none if no program has an SDK. */
  checks(): readonly CheckReport[] {
    if (this.#reporters.size === 0 && this.#doubt === null) return [];
    const held = [...this.#held].filter((message) => !this.#broken.has(message));
    const unreached = [...this.#unreached]
      .filter(([message]) => !this.#held.has(message) && !this.#broken.has(message))
      .map(([message, place]) => `${JSON.stringify(shortened(message))}${place}`);
    const missing =
      unreached.length === 0 ? '' : `; ${unreached.length} not reached: ${unreached.slice(0, listedMax).join(', ')}`;
    const broken = [...this.#broken.values()].slice(0, listedMax);
    if (this.#doubt !== null) return [...broken, inconclusive('assertions', this.#doubt)];
    const advice = 'use an Antithesis SDK';
    const coverage = [{ what: 'programs', phase: 'run', required: 1, seen: this.#reporters.size, advice }] as const;
    return [...broken, { kind: 'assertions', outcome: 'passed', detail: `${held.length} held${missing}`, coverage }];
  }

  #count(program: string, report: Report, atMs: number): void {
    const { assert_type: type, message, hit, must_hit: isRequired, condition, location, details } = report;
    const place = location === null ? '' : ` at ${location.file}:${location.begin_line}`;
    const holds = type === 'reachability' ? isRequired : condition;
    if (!hit || (type === 'sometimes' && !holds)) {
      if (isRequired) this.#unreached.set(message, place);
    } else if (holds) this.#held.add(message);
    else if (!this.#broken.has(message)) {
      const what = type === 'always' ? 'found it false' : 'reached what should be unreachable';
      const values = JSON.stringify(details ?? {});
      const detail = `${program} ${what}${place}${values === '{}' ? '' : `: ${shortened(values)}`}`;
      this.#broken.set(message, {
        kind: 'assertion',
        subject: shortened(message),
        outcome: 'failed',
        code: 'assertion-failed',
        detail,
        when: moment(atMs),
      });
      this.#culprits.add(program);
    }
  }
}
