/**
 * What qualifies a pass. Scenarios, searches, `clusterctl test` and the libraries all report the items of this one
 * list, and `preventsPass` alone decides which items turn a pass into an inconclusive result. Pure.
 */

import { suggest } from '../text/suggest.ts';

/** A `blocker` prevents a pass, a `warning` does so unless the user accepts it, and a `hint` is only advice. */
export type QualifierLevel = 'blocker' | 'warning' | 'hint';

interface Row {
  readonly level: QualifierLevel;
  /** The qualifier's cause is the choice or the timing of steps. A search generates its own steps, so there the qualifier is only a hint. */
  readonly isOfSteps?: true;
  /** The blocker says that the test would reach development, change data that is not its own, or has lost its own: see `endsTest`. */
  readonly isHarmful?: true;
  /** A command that is no test, such as `start`, prints this item as a warning. */
  readonly isWarningOutsideTests?: true;
  /** For the manual, like `remedy`: Markdown, with links relative to docs/reference. */
  readonly meaning: string;
  readonly remedy: string;
}

/** The codes are public, so none is ever renamed. `npm run reference` lists them in docs/reference/generated/codes.md. */
const table = {
  'search-stopped': {
    level: 'blocker',
    meaning: 'an error, an interruption or `--max-findings` has ended the search',
    remedy: 'fix the error, or let the search run to its end',
  },
  'open-question': {
    level: 'blocker',
    meaning: 'only you can judge [a difference in the writes](atomic.md#questions)',
    remedy: 'pass one of the flags that the question names',
  },
  'essential-trial': {
    level: 'blocker',
    meaning: 'an essential trial has no verdict',
    remedy: 'raise `--for`, or add a probe or an action that uses the target of the fault',
  },
  'undecided-trial': {
    level: 'blocker',
    meaning: 'a trial is inconclusive, or no trial has a verdict',
    remedy: 'read the evidence of the trial; on a busy machine, lower `--jobs`',
  },
  'not-covered': {
    level: 'blocker',
    meaning: 'the search could not test something that a pass requires',
    remedy: 'follow the message, or leave it out with `explore.except`',
  },
  'unexplained-failure': {
    level: 'blocker',
    meaning: 'a check has failed outside the trials',
    remedy: 'read its evidence; if two copies of the stack disturb each other, pass `--jobs 1`',
  },
  'changes-data': {
    level: 'blocker',
    isHarmful: true,
    meaning:
      'the test would change a database, a `data` folder or data of etcd that was there before it ([isolation](isolation.md#data-at-rest))',
    remedy: 'keep the data below `$CLUSTERCTL_STATE_DIR`, or set `shareData`',
  },
  'unseen-data': {
    level: 'blocker',
    isHarmful: true,
    meaning: 'the data folder of a member cannot be seen, so the test may share it with development',
    remedy: 'set `shareData` if tests may change that data',
  },
  'stray-etcdctl': {
    level: 'blocker',
    isHarmful: true,
    meaning: "a plain etcdctl does not reach the test's etcd, but another server on port 2379",
    remedy: 'give the entry `etcd: { endpoint }`, or set `TMPDIR` to a folder from which programs may run',
  },
  'default-endpoint': {
    level: 'blocker',
    isHarmful: true,
    isWarningOutsideTests: true,
    meaning: 'the test has no member, so etcdctl would use its default address',
    remedy: 'add a member, or give etcdctl `--endpoints`',
  },
  'port-in-use': {
    level: 'blocker',
    isHarmful: true,
    isWarningOutsideTests: true,
    meaning: "another server listens on the `PORT` of a process, and would get the test's requests",
    remedy: 'stop that server, or drop `--base-port`',
  },
  'other-run': {
    level: 'blocker',
    isHarmful: true,
    isWarningOutsideTests: true,
    meaning: "another run has the same state folder, so the test would share that run's data, and may send it commands",
    remedy: 'stop that run, or choose another state folder',
  },
  'other-host': {
    level: 'blocker',
    isHarmful: true,
    meaning: 'the test would reach [another machine](explore.md#other-machines)',
    remedy: 'list the host in `testHosts`',
  },
  'undeclared-server': {
    level: 'blocker',
    isHarmful: true,
    meaning: 'the test has called [a server outside it](private-servers.md#the-rule), of which it gets no private one',
    remedy: 'run the server from the Procfile, or give the consent that the message prints',
  },
  'no-private-server': {
    level: 'blocker',
    isHarmful: true,
    meaning: 'a store that the test names or calls [cannot be replaced](../spec/private-servers.md#refusals)',
    remedy: 'follow the message',
  },
  'private-server-died': {
    level: 'blocker',
    isHarmful: true,
    meaning:
      'a [private server](private-servers.md) has ended without a fault, so the failures that follow say nothing about the application',
    remedy: 'free memory or disk space, and let no test shut the server down',
  },
  'trials-change-data': {
    level: 'blocker',
    isHarmful: true,
    meaning:
      'the trials of a search would change [database files or volumes](explore.md#your-data) outside the state folder',
    remedy: 'keep data in `$CLUSTERCTL_STATE_DIR`, set `shareData`, or list what is not data in `explore.notData`',
  },
  'taken-over': {
    level: 'blocker',
    isHarmful: true,
    meaning: 'the test would kill, replace or stop a container that was running before it',
    remedy: 'give the test a container of its own, or set `shareData` for the entry',
  },
  'reaches-development': {
    level: 'blocker',
    isHarmful: true,
    meaning:
      "the test calls a server of `clusterctl start`, has the address of such a copy of a fault's target ([isolation](isolation.md#addresses)), or has missed its private server without the tap",
    remedy: 'take the address from a variable such as `$CLUSTERCTL_PORT_NAME`, or declare the server as a service',
  },

  'missing-member': {
    level: 'warning',
    meaning: 'a member of a declared cluster may be missing after an unfinished change',
    remedy: 'add the member with `fault replace`',
  },
  'no-control': {
    level: 'warning',
    meaning: 'a control socket or the admin sockets cannot be opened, so commands or faults do not reach the test',
    remedy: 'make the folder in the message usable',
  },
  'no-tracer': {
    level: 'warning',
    meaning: 'disk faults miss a process, because [its tracer](disks.md) is missing or has failed',
    remedy: 'set `data` for the process, or see `clusterctl check --platform`',
  },
  'relay-error': {
    level: 'warning',
    meaning: 'the relay could not pass on a connection, or drop packets',
    remedy: 'follow the message, as by raising the limit on open files',
  },
  'out-of-reach': {
    level: 'warning',
    meaning: 'the faults of a search cannot reach a server or a link',
    remedy: 'follow the message, as by declaring a [service](services.md)',
  },
  'empty-check': {
    level: 'warning',
    isOfSteps: true,
    meaning: 'a step on single members could check nothing, such as `writes` at a member that is down',
    remedy: 'correct or remove the step',
  },
  'health-only': {
    level: 'warning',
    meaning: 'etcd reports no status, so `clusterctl wait` could not see a new leader or a member catch up',
    remedy: "let clusterctl reach the member's status, or check the state in your script",
  },
  'unmatched-pattern': {
    level: 'warning',
    meaning: 'a pattern of `explore.only` matches no trial; a hint for `explore.except`',
    remedy: 'correct the pattern; `--plan` lists the trials',
  },
  'ambiguous-response': {
    level: 'warning',
    meaning: 'the responses of a [workload](workloads.md) may be misread',
    remedy: 'set `done`, `empty` or `failed` for the operation',
  },
  'partial-fault': {
    level: 'warning',
    meaning:
      'traffic was seen to bypass a fault, or one of its variables does not reach the process; a hint for what it only may miss',
    remedy: 'see [what a fault misses](links.md#what-a-fault-misses), or pass the variable on',
  },
  crash: {
    level: 'warning',
    meaning: 'a process has exited and was not restarted, or keeps crashing; [the test fails](#crashes-in-a-test)',
    remedy: 'read the log of the process',
  },
  'no-effect': {
    level: 'warning',
    isOfSteps: true,
    meaning: 'a fault has ended without an observed effect',
    remedy: 'add a probe, a load or a request that uses its target',
  },
  'idle-cut': {
    level: 'warning',
    isOfSteps: true,
    meaning:
      'nothing has used the links that a fault has cut, or a client of `endpointsOf()` had no connection open or attempted during its cut',
    remedy: 'send requests over the link during the cut',
  },
  'missed-overlap': {
    level: 'warning',
    isOfSteps: true,
    meaning: 'a fault began so late that the fault which it was to overlap was over',
    remedy: 'let the earlier fault last longer',
  },
  'reused-election': {
    level: 'warning',
    isOfSteps: true,
    meaning: 'two waits for a new leader have passed on one election',
    remedy: 'cause the second election with a fault, or wait for `leader`',
  },
  'passed-after-fault': {
    level: 'warning',
    isOfSteps: true,
    meaning:
      '[a check](generated/check-timing.md), such as an `expect` or a wait for a leader, began under a timed fault, and succeeded only after that fault',
    remedy: 'drop `for`, and heal after the check',
  },
  'no-successor': {
    level: 'warning',
    meaning: 'no other member took over from the leader, in a step with `until: failover` or in any trial of a search',
    remedy: 'let something promote a standby, or hold the fault for longer',
  },
  'fault-already-over': {
    level: 'warning',
    isOfSteps: true,
    meaning: 'a fault was over when its call returned, or when the block of `during` began',
    remedy: 'drop `for`; if the fault does not last, start the requests before it',
  },
  'member-returned': {
    level: 'warning',
    isOfSteps: true,
    meaning: 'a [remote member](remote.md) came back by itself during its `kill`, `stop` or `pause`',
    remedy: 'turn off what restarts the member',
  },
  'unchecked-cluster': {
    level: 'warning',
    isOfSteps: true,
    meaning: 'the faults have hit one etcd cluster, but the load checks another',
    remedy: 'put the cluster under test first in the Procfile',
  },

  'procfile-line': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'a line of the Procfile is ignored, or is no complete entry; in a test, this is an error',
    remedy: 'correct the line',
  },
  'bare-share': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'a share without `%` in `clusterctl fault` may be misread; in a test, this is an error',
    remedy: 'write the share with `%`',
  },
  'ignored-file': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: '`.overmind.env` or a second settings file is not read; in a test, the latter is an error',
    remedy: 'remove the file, or pass `--env-rules overmind`',
  },
  'env-line': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning:
      'a line of an env file has no effect, or not the one that it seems to have; in a test, a line that is not an assignment is an error',
    remedy: 'correct the line, or move the variable into `clusterctl.yaml`',
  },
  'unset-variable': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning:
      'a command, a setting or an env file uses a variable that has no value; in a test, this is an error within a longer value of an env file',
    remedy: 'set the variable, or correct its name',
  },
  'ignored-setting': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning:
      '`--fresh` keeps some data, a reload keeps the old `basePort`, or a word of `acceptWarnings` or `explore.except` matches nothing',
    remedy: 'delete the data by hand, start the run again, or remove the word',
  },
  'missing-program': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'the Procfile names etcd or one of its tools by a path that does not exist',
    remedy: 'build the program first, or write its name alone',
  },
  'not-saved': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'the log history, or the record of who has written data, cannot be written',
    remedy: 'make the folder in the message writable, or pass `--history=false`',
  },
  'http-proxy': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'a proxy variable may lead local requests past the faults; a test extends `NO_PROXY` itself',
    remedy: 'add `localhost,127.0.0.1` to `NO_PROXY`',
  },
  'no-tap': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'without [the tap](links.md), faults on links miss some connections',
    remedy: 'see `clusterctl check --platform`, or use [own addresses](links.md#own-addresses)',
  },
  'doubtful-step': {
    level: 'hint',
    meaning: 'a step cannot do what it says, such as `resume` without a pause',
    remedy: 'correct or remove the step',
  },
  'silent-process': {
    level: 'hint',
    meaning: 'a process of `awaitCalls`, or one that is still starting, has neither made nor received a call',
    remedy: 'give it a ready check, or remove it from `awaitCalls`',
  },
  'unused-folder': {
    level: 'hint',
    meaning: 'a process has not written to its `data` folder',
    remedy: 'correct `data`',
  },
  'outlasted-fault': {
    level: 'hint',
    meaning: 'a `run` step or a block of `during` began under a timed fault, and succeeded only after it',
    remedy: 'drop `for`, unless your code is meant to outlast the fault',
  },
  'background-process': {
    level: 'hint',
    meaning: 'a command of a script leaves a process behind, which is terminated',
    remedy: 'use `parallel`, or end the script with `wait $!`',
  },
  'slow-start': {
    level: 'hint',
    meaning: 'the run is still waiting for a port',
    remedy: 'use `$CLUSTERCTL_PORT_NAME`, or set `port` for the process; after a heal, read the log of the member',
  },
  'start-repeated': {
    level: 'hint',
    meaning: 'a cluster did not form, and was started again with other addresses',
    remedy: 'set [`cluster.realAddresses`](links.md#real-addresses)',
  },
  'removal-panic': {
    level: 'hint',
    meaning: 'a removed member of real etcd has panicked, which is a known bug of etcd',
    remedy: 'stop the member before its removal, as `fault remove` does',
  },
  'interrupted-connect': {
    level: 'hint',
    meaning: 'under the tap, a signal can make `connect()` fail',
    remedy: 'retry after `EINTR`, or install what [the helpers](platforms.md#helpers) need',
  },
  cleanup: {
    level: 'hint',
    meaning: 'files, keys or zombie processes may be left',
    remedy: 'remove what the message names; in a container, use `docker run --init`',
  },
  'unmatched-role': {
    level: 'hint',
    meaning:
      'a declared cluster has had no leader for 5 s, and neither its pattern `leader` nor `follower` matches what its members respond',
    remedy: 'let [the pattern](clusters.md) match a whole line; ignore this if the members were still campaigning',
  },
  'default-port': {
    level: 'hint',
    meaning: 'a server outside the test listens on port 2379, where some calls of etcdctl would reach it',
    remedy: 'give [those calls](isolation.md#commands) `--endpoints`',
  },
  'replaced-endpoints': {
    level: 'hint',
    meaning: "the test's endpoints have replaced an inherited `ETCDCTL_ENDPOINTS` or `CLUSTERCTL_ENDPOINTS`",
    remedy: 'to reach the other etcd on purpose, pass `--endpoints`',
  },
  untested: {
    level: 'hint',
    meaning: 'what a phase of a search cannot see or fail',
    remedy: 'cover it with an `expect` or a scenario, if it matters',
  },
  'shared-broker': {
    level: 'hint',
    meaning: "a worker of the test can take development's jobs from a shared broker, and run them on a copied database",
    remedy: 'remove `shareData` from the broker, or set it for the database too',
  },
  'unread-settings': {
    level: 'hint',
    meaning:
      "no known login may read some of development's settings, so [its private server](private-servers.md#the-copy) lacks them",
    remedy: 'give its service the `user` and `password` of a login that may',
  },
  'empty-server': {
    level: 'hint',
    meaning: 'a test has failed before its first fault, and its private Redis has started without keys',
    remedy: 'write the keys with a task, `setup`, or `--prepare` of a search',
  },
  'late-copy': {
    level: 'hint',
    meaning:
      'a test has failed before its first fault, and a client has waited for a second or more while its database was copied',
    remedy: 'name the database and its login in a URL in `.env`, or in [a service](private-servers.md#the-copy)',
  },
  'closed-call': {
    level: 'hint',
    meaning:
      'a program of the test has called [a server outside it](private-servers.md#the-rule), and has found a closed port or been denied by [the sandbox](private-servers.md#without-the-tap), or the sandbox could not report its calls, so a suite may have skipped tests',
    remedy:
      'start the server within the test, let the client take its address from variables, or give the consent that the message prints',
  },
  'closed-port': {
    level: 'hint',
    meaning: 'a test has failed before its first fault, and a store that its variables name was down',
    remedy: 'start the store first, or give the entry that runs it the setting `port`',
  },
  sandbox: {
    level: 'hint',
    meaning:
      'a test without the tap has failed before its first fault, and [a sandbox](private-servers.md#without-the-tap) has denied it an outside server',
    remedy: 'let each client take its address from a variable; `sudo` and a browser may need `CLUSTERCTL_SANDBOX`',
  },
  caveat: {
    level: 'hint',
    meaning: 'what a search has left out or cannot decide',
    remedy: 'follow the message, if it matters',
  },
  'unchecked-writes': {
    level: 'hint',
    meaning: 'a search has [not compared some writes](atomic.md#what-is-not-compared), or has used a default answer',
    remedy: 'check those writes with an `expect`, or follow the message',
  },
  'untried-fault': {
    level: 'hint',
    meaning: 'a search has left out a failover, an election sequence or an operation, or has not seen its effect',
    remedy: 'follow the message, if production has that fault',
  },
  'partial-failover': {
    level: 'hint',
    meaning: 'a managed failover has [missed some connections](stale-primary.md#where-it-does-not-work)',
    remedy: 'follow the message, as by connecting without TLS',
  },
  'read-only-connection': {
    level: 'hint',
    meaning: 'after a managed failover, a process has kept a read-only connection, but has stopped writing on it',
    remedy: 'let an action or a probe depend on a write of that process',
  },
  'unchecked-etcd-use': {
    level: 'hint',
    meaning:
      'no lease has expired, or no watched key has changed, in [a trial that tests this](explore.md#clients-of-etcd)',
    remedy: 'raise `explore.hold`, or write a watched key',
  },
  'secondary-failure': {
    level: 'hint',
    meaning: 'a check has failed only beside another check, or with two copies of the stack side by side',
    remedy: 'fix the findings, or the fixed port, and search again',
  },
  'unknown-development': {
    level: 'hint',
    meaning: 'a `start` of the project does not respond, so the test cannot notice calls to its servers',
    remedy: 'resume or stop that run',
  },
  'changed-files': {
    level: 'hint',
    meaning: 'the trials of a search change [files or containers](explore.md#your-data) outside the state folder',
    remedy: 'keep them in `$CLUSTERCTL_STATE_DIR`, or list them in `explore.notData`',
  },
  'ignored-flag': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning:
      'a flag, or a setting of `.goreman`, `.foreman` or overmind, has no effect; in a test, such a flag is an error',
    remedy: 'remove the flag or the setting',
  },
  'ignored-env-text': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning:
      "by Compose's rules, a name without a value or a value without a name in an env file sets no variable; in a test, the latter is an error",
    remedy: 'write `KEY=value`, or quote the whole value',
  },
  'empty-pipe': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning:
      'an env file or `clusterctl.yaml` is [a pipe](env-files.md#pipes) that has had no text; in a test, this is an error',
    remedy: 'unlock the password manager, or repair the command that writes the pipe',
  },
  'command-env': {
    level: 'hint',
    meaning: 'the files of `clusterctl test --env` reach the processes, but [not the command](env-files.md#tests)',
    remedy: 'begin the command with `clusterctl exec`, if it needs their variables',
  },
  'repeated-flag': {
    level: 'hint',
    meaning: 'a flag that takes one value is given several times, so only its last value is used',
    remedy: 'remove the earlier flag, unless the later flag is meant to override it',
  },
  'ignored-steps': {
    level: 'hint',
    meaning: 'a search ignores the `steps` of its file',
    remedy: 'run the steps with `chaos run`',
  },
  'degraded-cluster': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'etcd has an alarm at the start, or a removed member is left out',
    remedy: 'follow the message',
  },
  'lost-folder': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'the state folder has disappeared, or the folder of the run [has moved](folders.md)',
    remedy: 'follow the message; keep git and cleaners away from the state folder',
  },
  'unused-procfile': {
    level: 'hint',
    meaning: '`--members` without `-f` starts only a cluster, although the project has a Procfile',
    remedy: 'add `-f Procfile` to run its entries too',
  },
  'incomplete-scenario': {
    level: 'hint',
    meaning: 'a found scenario lacks a piped Procfile or a masked credential',
    remedy: 'pass the Procfile with `-f` again, or use a variable for the credential',
  },
  'incomplete-evidence': {
    level: 'hint',
    meaning: 'a report or a part of the evidence cannot be written',
    remedy: 'free space on the disk, or choose another folder',
  },
  'other-command': {
    level: 'hint',
    isWarningOutsideTests: true,
    meaning: 'a command within the test, such as `clusterctl export`, has a doubt about its own work',
    remedy: 'follow the message',
  },
} as const satisfies Readonly<Record<string, Row>>;

export type QualifierCode = keyof typeof table;

export const qualifierCodes = Object.keys(table) as readonly QualifierCode[]; // Object.keys() widens the codes to strings

export interface Qualifier {
  readonly level: QualifierLevel;
  readonly code: QualifierCode;
  /** For people. The text includes the remedy, and may have several lines. */
  readonly text: string;
  /** Where the cause is, such as `Procfile:3:7`. Null if the cause is in no file. */
  readonly place: string | null;
  /** Present on a warning whose code the user has accepted. */
  readonly isAccepted?: true;
}

export interface Hint extends Qualifier {
  readonly level: 'hint';
}

/** What the user has decided about warnings. */
export interface WarningPolicy {
  readonly failOnWarnings: boolean;
  /** Only the code of a warning has an effect. */
  readonly acceptWarnings: readonly string[];
}

export const defaultPolicy: WarningPolicy = { failOnWarnings: true, acceptWarnings: [] };
export const lenientPolicy: WarningPolicy = { failOnWarnings: false, acceptWarnings: [] };

/** The type of the result has the level of the code, so that the compiler knows what may be printed without the list. */
export function qualifier<Code extends QualifierCode>(
  code: Code,
  text: string,
  place: string | null = null,
): Qualifier & Pick<(typeof table)[Code], 'level'> {
  return { level: table[code].level, code, text, place };
}

export function qualifiersOf(code: QualifierCode, texts: Iterable<string>): readonly Qualifier[] {
  return [...texts].map((text) => qualifier(code, text));
}

/** Returns the texts of the items with one of these codes, in their order. */
export function textsOf(items: readonly Qualifier[], ...codes: readonly QualifierCode[]): readonly string[] {
  return items.filter(({ code }) => codes.includes(code)).map(({ text }) => text);
}

export function rowOf(code: QualifierCode): Row {
  return table[code];
}

export function isQualifierCode(word: string): word is QualifierCode {
  return Object.hasOwn(table, word);
}

/** Returns a hint for each word that is not the code of a warning. It is no error, because a stored file may have a code that no longer exists. */
export function acceptanceHints(words: readonly string[], place: string | null = null): readonly Hint[] {
  const known: readonly string[] = qualifierCodes.filter((code) => table[code].level === 'warning');
  return [...new Set(words)]
    .filter((word) => !known.includes(word))
    .map((word) => {
      const near = isQualifierCode(word) ? null : suggest(word, known);
      const advice = near === null ? 'remove it from the accepted warnings' : `did you mean ${near}?`;
      return qualifier(
        'ignored-setting',
        `${word} is not the code of a warning, so it accepts nothing: ${advice}`,
        place,
      );
    });
}

/** For a cause that only may spoil the pass. */
export function asHint(item: Qualifier): Hint {
  return { ...item, level: 'hint' };
}

/** A flag overrides `failOnWarnings` of the file, and adds to the file's accepted codes. */
export function mergedPolicy(ofFile: WarningPolicy, ofFlags: Partial<WarningPolicy>): WarningPolicy {
  return {
    failOnWarnings: ofFlags.failOnWarnings ?? ofFile.failOnWarnings,
    acceptWarnings: [...ofFile.acceptWarnings, ...(ofFlags.acceptWarnings ?? [])],
  };
}

/** Returns each different item once, and marks the accepted warnings. */
export function underPolicy(items: readonly Qualifier[], policy: WarningPolicy): readonly Qualifier[] {
  const distinct = new Map(items.map((item) => [JSON.stringify([item.code, item.place, item.text]), item]));
  return [...distinct.values()].map((item) =>
    item.level === 'warning' && policy.acceptWarnings.includes(item.code) ? { ...item, isAccepted: true } : item,
  );
}

export function preventsPass({ level, code }: Pick<Qualifier, 'level' | 'code'>, policy: WarningPolicy): boolean {
  if (level === 'warning') return (policy.failOnWarnings || code === 'crash') && !policy.acceptWarnings.includes(code);
  return level === 'blocker';
}

/** Whether these items, which prevent a pass, make the test fail. Otherwise it is inconclusive. */
export function failsTest(preventing: readonly Qualifier[]): boolean {
  return preventing.some(({ code }) => code === 'crash');
}

/** Whether the item refuses a test at once, whatever its policy says: going on would only do harm. */
export function endsTest({ code }: Pick<Qualifier, 'code'>): boolean {
  return rowOf(code).isHarmful === true;
}

/** Says why a test has ended at these items. */
export function endedText(items: readonly Qualifier[]): string {
  const codes = [...new Set(items.map(({ code }) => code))].join(', ');
  if (codes === 'private-server-died')
    return 'the test is inconclusive, because a private server has died: remove the cause, and run it again';
  return `the test is refused, to protect development and its data: remove the cause of ${codes}, which cannot be accepted as a warning`;
}

/** Returns the line of a report, such as `warning: s.yaml:3: text [no-effect]`. */
export function qualifierLine(item: Qualifier): string {
  return `${item.level}: ${qualifierText(item)}`;
}

/** Returns the line of a report without its level. */
export function qualifierText({ code, text, place, isAccepted }: Qualifier): string {
  return `${atPlace(place, text)} [${code}${isAccepted ? ', accepted' : ''}]`;
}

export function atPlace(place: string | null, text: string): string {
  return place === null ? text : `${place}: ${text}`;
}
