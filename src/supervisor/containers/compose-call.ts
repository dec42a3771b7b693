/** Reads from the arguments of Compose which services a call names. Compose itself is asked for the rest (compose-services.ts). Pure. */
import type { ListedContainer } from './container.ts';

/** A call that starts services. */
export interface ComposeCall {
  /** The arguments before the subcommand, which choose the files, the project and the profiles. */
  readonly globalWords: readonly string[];
  /** Empty for all services of the active profiles. */
  readonly named: readonly string[];
  /** `run` creates a container of its own for the named service, and starts only the dependencies. */
  readonly isOneOff: boolean;
  readonly startsDependencies: boolean;
}

/** The services that a call starts, or uses unchanged if they are running. */
export interface ComposeServices {
  readonly named: readonly string[];
  readonly dependencies: readonly string[];
  /** True if Compose could not be asked, so that there may be too many. */
  readonly isGuessed: boolean;
}

/** The subcommands that start services, each with its flags that take a value. */
const valueFlags: Readonly<Record<string, string>> = {
  up: '--attach --exit-code-from --no-attach --pull --scale --timeout -t --wait-timeout',
  run: '--cap-add --cap-drop --entrypoint --env -e --env-from-file --label -l --name --publish -p --pull --user -u --volume -v --workdir -w',
  start: '--wait-timeout',
  watch: '',
};

/** `words[at]` is the subcommand. Returns null if the call starts no service. */
export function parseComposeCall(words: readonly string[], at: number): ComposeCall | null {
  const [command = '', ...rest] = words.slice(at);
  const takesValue = Object.hasOwn(valueFlags, command) ? valueFlags[command]?.split(' ') : undefined;
  if (takesValue === undefined) return null;
  const isOneOff = command === 'run';
  const globalWords = words.slice(0, at);
  const flags = [...globalWords];
  const named: string[] = [];
  // After the service of `run` comes the container's command.
  for (let word = rest.shift(); word !== undefined && !(isOneOff && named.length > 0); word = rest.shift()) {
    if (!word.startsWith('-')) named.push(word);
    else if (isBeforeValue(word, takesValue)) rest.shift();
    else flags.push(word);
  }
  const isSet = (flag: string) => flags.some((word) => new RegExp(`^${flag}(?:=(?:1|t|true))?$`, 'i').test(word));
  if (['--dry-run', '--no-start', '--no-up'].some(isSet)) return null;
  return { globalWords, named, isOneOff, startsDependencies: !isSet('--no-deps') };
}

/** Short flags may be joined, and followed by their value: `-dt 5` and `-t5` both set the timeout. */
function isBeforeValue(word: string, takesValue: readonly string[]): boolean {
  if (word.startsWith('--')) return takesValue.includes(word);
  const letters = [...word.slice(1)];
  return letters.length > 0 && letters.findIndex((letter) => takesValue.includes(`-${letter}`)) === letters.length - 1;
}

/** `selected` are the named services with all their dependencies, or all services if the call names none. */
export function servicesOf(call: ComposeCall, selected: readonly string[], isGuessed = false): ComposeServices {
  const named = call.named.length === 0 ? selected : call.named;
  const dependencies = call.startsDependencies ? selected.filter((service) => !named.includes(service)) : [];
  return { named: call.isOneOff ? [] : named, dependencies, isGuessed };
}

/**
 * For a call about which Compose cannot be asked. The labels of a service's container have the service's dependencies. A named
 * service without a container may depend on any other.
 */
export function guessServices(call: ComposeCall, project: string, all: readonly ListedContainer[]): ComposeServices {
  const nameOf = (service: string) => service.slice(project.length + 1);
  const known = new Map(
    all.flatMap(({ composeService, composeDependencies }) =>
      composeService?.startsWith(`${project}/`) ? [[nameOf(composeService), composeDependencies.map(nameOf)]] : [],
    ),
  );
  const isKnown = call.named.length > 0 && call.named.every((service) => known.has(service));
  const selected = new Set(isKnown ? call.named : known.keys());
  for (const service of selected) for (const dependency of known.get(service) ?? []) selected.add(dependency);
  return servicesOf(call, [...selected], true);
}
