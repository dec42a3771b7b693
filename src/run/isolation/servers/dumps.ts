/**
 * Keeps the dumps of this process until it exits, with the logins that clients have presented. A search passes its dumps on to its trials, and
 * they tell it what else they have had to copy. Passwords stay in memory and in pipes.
 */
import { closeSync, writeSync } from 'node:fs';
import { SerialQueue } from '../../../base/async/serial-queue.ts';
import { ok, type Result } from '../../../base/result.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import { tryOr } from '../../../base/try-or.ts';
import type { Development, Dump, Login, Logins } from './kind.ts';
import { kinds } from './kinds.ts';
import { keyOf } from './named-servers.ts';

/** What is to be copied. */
export interface DumpRequest {
  readonly scheme: string;
  readonly development: Development;
  readonly logins: Logins;
}

/** What a child process needs to use the dumps of this one. Read `env` and `descriptors` together, right before the spawn. */
export interface DumpHandover {
  readonly env: Readonly<Record<string, string>>;
  /** For the child's `stdio`, after the three standard streams. A pipe must follow them if there is `learn`. */
  readonly descriptors: readonly number[];
  /** Takes what the child has written to that pipe, and resolves when the dumps have what it has used. Never rejects. */
  learn?(text: string): Promise<void>;
}

interface Handover {
  readonly parentId: number;
  readonly dumps: readonly (readonly [key: string, dump: Dump])[];
}

const variable = 'CLUSTERCTL_DUMPS';
const firstDescriptor = 3;

/** Only dumps in files are kept. The others are quick to make, and hold passwords. */
const dumps = new Map<string, Dump>();
const observedLogins = new Map<string, readonly Login[]>();
const queue = new SerialQueue();
/** The pipe to the search. Null unless this process is one of its trials. */
const toSearch = inheritDumps();

/** Resolves to the dump that has all databases that the request names, or that clients have used. A trial makes do with that of its search. */
export function dumpOf(request: DumpRequest, onProgress: (text: string) => void): Promise<Result<Dump | null, string>> {
  return queue.run(async () => {
    const key = keyOfRequest(request);
    const [known, logins] = [dumps.get(key), withObserved(request)];
    const isCopied = ({ database }: Login): boolean => database === '' || known?.databases.includes(database) === true;
    if (known !== undefined && (toSearch !== null || logins.observed.every(isCopied))) return ok(known);
    const implementation = await kinds.find(({ scheme }) => scheme === request.scheme)?.load();
    const dump = (await implementation?.dump(request.development, logins, onProgress)) ?? ok(null);
    if (!dump.ok || dump.value === null || descriptorOf(dump.value) === null) return dump;
    const replaced = known === undefined ? null : descriptorOf(known);
    if (replaced !== null) closeSync(replaced);
    dumps.set(key, dump.value);
    return dump;
  });
}

export function withObserved(request: DumpRequest): Logins {
  return { ...request.logins, observed: observedLogins.get(keyOfRequest(request)) ?? [] };
}

export function observeLogin(request: DumpRequest, login: Login): void {
  const { observed } = withObserved(request);
  if (observed.some((known) => JSON.stringify(known) === JSON.stringify(login))) return;
  observedLogins.set(keyOfRequest(request), [...observed, login]);
  if (
    toSearch === null ||
    login.database === '' ||
    dumps.get(keyOfRequest(request))?.databases.includes(login.database)
  )
    return;
  const line = JSON.stringify({ ...request, logins: { ...request.logins, observed: [login], environment: {} } });
  // Without the line, each trial makes its own copy.
  tryOr(() => writeSync(toSearch, `${line}\n`), 0);
}

/** `environment` has the variables of the search's tests. */
export function dumpHandover(environment: EnvironmentVariables, onProgress: (text: string) => void): DumpHandover {
  return {
    get env() {
      return { [variable]: JSON.stringify({ parentId: process.pid, dumps: [...dumps] } satisfies Handover) };
    },
    get descriptors() {
      return [...dumps.values()].flatMap((dump) => descriptorOf(dump) ?? []);
    },
    async learn(text) {
      // A trial of this program has written the lines. The last one may be cut off.
      const learned = text.split('\n').flatMap((line) => tryOr(() => [JSON.parse(line) as DumpRequest], []));
      const requests = learned.map((request) => ({ ...request, logins: { ...request.logins, environment } }));
      for (const request of requests) for (const login of request.logins.observed) observeLogin(request, login);
      // A trial reports why it cannot make the copy.
      for (const request of requests) await dumpOf(request, onProgress).catch(() => null);
    },
  };
}

/** Says what the files ask to copy. It has no password. */
function keyOfRequest({ development, logins: { ofService, ofUrls, databases } }: DumpRequest): string {
  const given = [...(ofService === null ? [] : [ofService]), ...ofUrls].filter(
    ({ user, database }) => user + database !== '',
  );
  return JSON.stringify([keyOf(development), given.map(({ user, database }) => [user, database]), databases]);
}

function descriptorOf({ template: { input } }: Dump): number | null {
  return typeof input === 'string' ? null : input.descriptor;
}

function inheritDumps(): number | null {
  // The search of this program has written the variable.
  const handover = tryOr(() => JSON.parse(process.env[variable] ?? '') as Handover, null);
  if (handover?.parentId !== process.ppid) return null;
  // It has the logins of the private servers, which are not for the processes of the trial.
  delete process.env[variable];
  for (const [at, [key, dump]] of handover.dumps.entries()) {
    const { template } = dump;
    if (typeof template.input !== 'string')
      dumps.set(key, {
        ...dump,
        template: { ...template, input: { ...template.input, descriptor: firstDescriptor + at } },
      });
  }
  return firstDescriptor + handover.dumps.length;
}
