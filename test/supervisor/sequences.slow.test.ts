/** Seeded sequences of commands, exits and changed files. What the user may expect is kept here, apart from what the supervisor believes. */
import { strict as assert } from 'node:assert';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { seededRandom } from '../../src/base/algorithms/prng.ts';
import { ok } from '../../src/base/result.ts';
import type { ControlCommand } from '../../src/supervisor/control/protocol.ts';
import { withDependencies } from '../../src/supervisor/dependency-order.ts';
import * as preflight from '../../src/supervisor/ports/preflight.ts';
import { sweep } from '../support/sweep.ts';
import { type Entry, instancesOf, PretendRun, type Program } from './pretend-run.ts';

// Files share their modules, so vi.mock() would depend on the order of files.
beforeEach(() => {
  const spy = vi.spyOn(preflight, 'portConflicts').mockResolvedValue({ refused: new Map(), warnings: [] });
  return () => spy.mockRestore();
});
beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

/** `SEQUENCES=10000` tries more. */
const seedCount = Number(process.env['SEQUENCES'] ?? sweep(2_000));
const seedsInBatch = 250;
const batches = Array.from({ length: Math.ceil(seedCount / seedsInBatch) }, (_, at) => at * seedsInBatch);

it.each(batches)(
  'runs all that is wanted and able, with current settings, and answers every command (seeds from %i)',
  async (first) => {
    for (let seed = first; seed < first + seedsInBatch; seed++) {
      const sequence = new Sequence(seed);
      await sequence.play().catch((error) => expect.fail(`seed ${seed}: ${error}\n${sequence.story.join('\n')}`));
      vi.clearAllTimers();
    }
  },
  120_000,
);

const settle = () => new Promise((resolve) => setImmediate(resolve));

class Sequence {
  readonly story: string[] = [];
  readonly #below: (limit: number) => number;
  readonly #run: PretendRun;
  readonly #stopped = new Set<string>();
  /** Those that have crashed, until they start again. */
  readonly #crashed = new Set<string>();
  /** The version with which each process was last started, and the oldest one that it may have in the end. */
  readonly #versions = new Map<string, number>();
  readonly #dueVersions = new Map<string, number>();
  /** Aborted by the next change of an entry's files. */
  readonly #renewals = new Map<Entry, AbortController>();
  readonly #unanswered = new Set<Promise<unknown>>();
  readonly #violations: string[] = [];

  constructor(seed: number) {
    const random = seededRandom(seed);
    this.#below = (limit) => random.below(limit);
    const names = ['a', 'b', 'c', 'd'];
    const entries = names.map((name, at) => ({
      name,
      ready: this.#pick(['started', 'finished', 'log'] as const),
      restarts: this.#below(3) === 0,
      dependsOn: names.slice(0, at).filter(() => this.#below(2) === 0),
      count: this.#pick([1, 1, 2]),
      version: 0,
    }));
    this.story.push(...entries.map((entry) => JSON.stringify(entry)));
    this.#run = new PretendRun(this.#below(2) === 0 ? entries : entries.toReversed());
    this.#run.onStart = (program) => this.#started(program);
  }

  async play(): Promise<void> {
    const { set, alive } = this.#run;
    set.start(set.all);
    for (let step = 0; step < 20; step++) {
      if (alive.size > 0 && this.#below(2) === 0) this.#advance(this.#pick([...alive]), this.#below(3) === 0);
      else await this.#act(this.#pick(this.#run.entries));
      await settle();
      vi.advanceTimersByTime(this.#pick([0, 0, 600]));
      await settle();
    }
    await this.#becomeQuiet();
    this.#check();
    set.stop(set.all);
    await this.#becomeQuiet();
    assert.equal(alive.size, 0, 'a program has survived the end');
  }

  async #act(entry: Entry): Promise<void> {
    const { commands, set } = this.#run;
    const act = this.#pick([
      'start',
      'stop',
      'kill',
      'restart',
      'rolling-restart',
      'scale',
      'reload',
      'broken',
      'edit',
      'watch',
      'watch',
    ] as const);
    const names = instancesOf(entry);
    this.story.push(`${act} ${entry.name}`);
    switch (act) {
      case 'edit':
        entry.version++;
        return;
      case 'watch':
        return this.#changeWatchedFile(entry);
      case 'broken':
        this.#run.areFilesBroken = true;
        assert.equal((await commands.reload()).ok, false);
        this.#run.areFilesBroken = false;
        return;
      case 'scale':
      case 'reload':
        return this.#replace(entry, act);
      case 'kill':
      case 'stop':
        for (const name of names) this.#stopped.add(name);
        if (act === 'stop') return this.#send(act, names);
        for (const process of set.called(entry.name)) process.kill();
        return;
      case 'rolling-restart':
        // It may begin much later, and then starts what is down.
        if (this.#unanswered.size > 0 || !names.every((name) => this.#runs(name)) || entry.dependsOn.length > 0) return;
        return this.#send(act, names);
      default: {
        const down = names.filter((name) => act === 'start' || set.called(name).some(({ isDown }) => isDown));
        for (const name of names)
          if (act === 'restart' || !this.#runs(name)) this.#dueVersions.set(name, entry.version);
        for (const name of [...names, ...this.#withNeeded(down).filter((one) => !this.#isReady(one))]) {
          this.#stopped.delete(name);
          this.#crashed.delete(name);
        }
        return this.#send(act, names);
      }
    }
  }

  #changeWatchedFile(entry: Entry): void {
    const version = ++entry.version;
    const renewal = new AbortController();
    this.#renewals.get(entry)?.abort();
    this.#renewals.set(entry, renewal);
    const names = instancesOf(entry).filter((name) => !this.#stopped.has(name));
    for (const name of names) this.#crashed.delete(name);
    const renewed = this.#run.commands.renew(this.#run.set.called(entry.name), renewal.signal);
    this.#await(
      renewed.then((result) => {
        if (result.ok && !renewal.signal.aborted) for (const name of names) this.#dueVersions.set(name, version);
      }),
    );
  }

  async #replace(entry: Entry, act: 'scale' | 'reload'): Promise<void> {
    const { commands, entries } = this.#run;
    const before = instancesOf(entry);
    if (act === 'scale') entry.count = this.#below(4);
    this.story.push(`  to ${entry.count}`);
    for (const name of before.slice(entry.count))
      for (const known of [this.#stopped, this.#crashed]) known.delete(name);
    for (const one of entries) for (const name of instancesOf(one)) this.#dueVersions.set(name, one.version);
    const answer =
      act === 'reload' ? commands.reload() : commands.change((apply) => apply(this.#run.specs()).then(() => ok(null)));
    this.#await(answer);
    // It may wait for programs to end, but never for one to become ready, or for time to pass.
    await settle();
    for (let round = 0; this.#unanswered.has(answer); round++) {
      assert.ok(round < 10, `${act} hangs`);
      for (const program of [...this.#run.alive]) if (program.isTold) this.#advance(program, false);
      await settle();
    }
  }

  #send(command: ControlCommand, names: readonly string[]): void {
    if (names.length > 0) this.#await(this.#run.commands.execute({ command, names }, 'user'));
  }

  #await(answer: Promise<unknown>): void {
    this.#unanswered.add(answer);
    void answer.then(() => this.#unanswered.delete(answer));
  }

  #advance(program: Program, crashes: boolean): void {
    const entry = this.#run.entries.find(({ name }) => program.name.startsWith(name));
    if (!program.isTold && !crashes && entry?.ready !== 'finished') {
      program.becomeReady();
      return;
    }
    const code = program.isTold ? null : Number(crashes);
    this.story.push(`  ${program.name} ends with ${code}`);
    if (code === 1 && this.#runs(program.name) && entry?.restarts === false) this.#crashed.add(program.name);
    program.exit(code);
  }

  #started({ name, version }: Program): void {
    this.story.push(`  ${name} starts with ${version}`);
    if (this.#stopped.has(name)) this.#violations.push(`${name} starts although it was stopped`);
    if ([...this.#run.alive].some((other) => other.name === name)) this.#violations.push(`${name} runs twice`);
    const dependencies = this.#run.specs().find((spec) => spec.name === name)?.dependsOn ?? [];
    if (!this.#versions.has(name) && !dependencies.every((other) => this.#isReady(other)))
      this.#violations.push(`${name} starts before its dependencies are ready`);
    this.#versions.set(name, version);
    this.#crashed.delete(name);
  }

  /** Lets all programs behave well until nothing happens any more. */
  async #becomeQuiet(): Promise<void> {
    for (let quietRounds = 0; quietRounds < 3;) {
      const before = this.story.length;
      for (const program of [...this.#run.alive]) this.#advance(program, false);
      await settle();
      vi.advanceTimersByTime(600);
      quietRounds = this.story.length === before ? quietRounds + 1 : 0;
      assert.ok(before < 1_000, 'it never becomes quiet');
    }
  }

  #check(): void {
    const names = this.#run.entries.flatMap(instancesOf);
    assert.deepEqual(this.#violations, []);
    assert.equal(this.#unanswered.size, 0, 'a command has not answered');
    assert.deepEqual(
      this.#run.set.all.map(({ spec }) => spec.name),
      names,
    );
    for (const name of names) {
      const isAble = this.#withNeeded([name]).every((one) => one === name || this.#isReady(one));
      if (this.#stopped.has(name)) assert.ok(!this.#runs(name), `${name} runs although it was stopped`);
      else if (isAble && !this.#crashed.has(name)) {
        assert.ok(this.#isReady(name), `${name} is wanted and able, but down`);
        assert.ok((this.#versions.get(name) ?? 0) >= (this.#dueVersions.get(name) ?? 0), `${name} has old settings`);
      }
    }
  }

  #withNeeded(names: readonly string[]): readonly string[] {
    return [...withDependencies(new Map(this.#run.specs().map((spec) => [spec.name, spec.dependsOn])), names)];
  }

  #runs(name: string): boolean {
    return this.#run.set.called(name).some(({ state }) => state.type === 'running');
  }

  #isReady(name: string): boolean {
    return this.#run.set.called(name).some(({ ready }) => ready);
  }

  #pick<T>(choices: readonly T[]): T {
    const choice = choices[this.#below(choices.length)];
    assert.ok(choice !== undefined);
    return choice;
  }
}
