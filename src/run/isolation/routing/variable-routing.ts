/**
 * Routing without the tap. Variables lead to the replacements, preloaded files intercept the calls of Ruby, Node and Python, and a sandbox
 * denies all other clients what the policy does not allow.
 */
import { resolve } from 'node:path';
import { type Qualifier, qualifier } from '../../../base/notices/qualifier.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { CommandGuard } from '../../../supervisor/process/launcher.ts';
import { formatAddress, isLocalhost } from '../../../supervisor/services/connection-string.ts';
import { storeAtPort } from '../../../supervisor/services/protocols.ts';
import { readIfThere } from '../../../supervisor/small-files.ts';
import { processSettings } from '../../project/process-settings.ts';
import type { CallerRole } from '../policy/policy.ts';
import type { ServerKind } from '../servers/kind.ts';
import { kinds } from '../servers/kinds.ts';
import { describeServer, variablesOf } from '../servers/named-servers.ts';
import { notCopied, type RefusedServer } from '../servers/refusals.ts';
import type { TestSockets } from '../servers/test-sockets.ts';
import type { CallRouter } from './call-router.ts';
import { Preloads } from './preloads.ts';
import { type Redirects, redirectsOf } from './redirects.ts';
import type { Routing } from './routing.ts';
import { type DeniedServer, deniedServers } from './sandbox/denied-servers.ts';
import type { Sandbox } from './sandbox/sandbox.ts';
import type { Survey } from './survey.ts';

export class VariableRouting implements Routing {
  readonly seesAllCalls = false;
  readonly #survey: Survey;
  readonly #router: CallRouter;
  readonly #testSockets: TestSockets;
  readonly #sandbox: Sandbox;
  #preloads: Preloads | null = null;

  constructor(survey: Survey, router: CallRouter, testSockets: TestSockets, sandbox: Sandbox) {
    [this.#survey, this.#router, this.#testSockets, this.#sandbox] = [survey, router, testSockets, sandbox];
  }

  /** Commands share the sandbox of the processes. Beside processes under the tap they have none, because that choice is for `sudo`. */
  async prepare(role: CallerRole): Promise<readonly RefusedServer[]> {
    await this.#survey.replaceSockets();
    await this.#survey.replaceOthers();
    this.#preloads ??= await Preloads.open(this.#testSockets, (caller, target) =>
      this.#router.judgePreloaded(caller, target),
    );
    if (role === 'command') return [];
    // Drivers in C, Go and Java may take the address from a file, and only the tap would stop them.
    const uncopied = this.#survey
      .replacedFrom(['named'])
      .filter(({ server, replacement }) => replacement.kind === undefined && variablesOf(server).length > 0);
    const refused = [
      ...uncopied.map(({ server }) => ({ server, reason: notCopied })),
      ...(await this.#withFixedAddresses()),
    ];
    return refused.length > 0 || !this.#survey.hasStore ? refused : this.#deny();
  }

  redirectsFor(caller: string, role: CallerRole, isStrict: boolean): Promise<Redirects> {
    const isCovered = role === 'process' || this.#survey.coversCommands;
    return redirectsOf(this.#survey, caller, {
      sources: isCovered ? ['named', 'default', 'other'] : ['named', 'default'],
      // A server that the test starts itself would refuse such a login too.
      refusesLogins: (server, kind) => isStrict && !this.#sandbox.encloses(server, role) && !this.#createsServer(kind),
    });
  }

  variablesFor(env: EnvironmentVariables, caller: string): Readonly<Record<string, string>> {
    return this.#preloads?.variablesFor(env, caller) ?? {};
  }

  guardFor(role: CallerRole): CommandGuard {
    return { sandbox: this.#sandbox.wrapperFor(role) };
  }

  readOutput(name: string, output: Buffer): readonly Qualifier[] {
    const missed = this.#survey.replacements.all.flatMap(({ server, kind, address }) =>
      kind?.defaults?.signsOfMiss(address).some((sign) => output.includes(sign))
        ? qualifier(
            'reaches-development',
            `${name} has called ${describeServer(server)}, and not the test's private server, so its login has failed: ${kind.defaults.remedy}`,
          )
        : [],
    );
    return [...this.#sandbox.deniedCallsIn(name, output), ...missed];
  }

  failureHints(failure: string): readonly Qualifier[] {
    const { all, configured } = this.#survey.replacements;
    // A command names an address through the file of its framework too, unless a client has found the private server.
    const fixed = configured.flatMap(({ fixed, scheme }) =>
      fixed === null || all.some(({ kind, isUsed }) => isUsed && kind?.scheme === scheme)
        ? []
        : 'path' in fixed
          ? fixed.path
          : formatAddress(fixed),
    );
    return this.#sandbox.failureHints(failure && [failure, ...fixed].join(' '));
  }

  /** Resolves to the servers that need the sandbox, and cannot get it. */
  async #deny(): Promise<readonly RefusedServer[]> {
    const { guard, listeners, plan, elsewhere } = this.#survey;
    const replaced = this.#survey.replacedFrom(['named', 'default', 'other']).map(({ server }) => server);
    const denied = await deniedServers(guard, this.#router.callerOf(null), replaced, listeners.oldPorts);
    // The sandbox denies a port on every host.
    const hasTestHosts = (plan.config.testHosts ?? []).length > 0;
    const otherPorts = this.#survey.addresses.flatMap(({ host, port }) => (isLocalhost(host) ? [] : port));
    const isUsedElsewhere = ({ target, server, isStore }: DeniedServer): boolean =>
      'port' in target &&
      (elsewhere.some(({ address }) => address?.port === target.port) ||
        (!isStore && otherPorts.includes(target.port)) ||
        (hasTestHosts && storeAtPort(target.port) !== undefined && server.mentions.length === 0));
    const required = this.#survey
      .replacedFrom(['named'])
      .filter(({ server, replacement }) => hasNoGuard(replacement.kind) || variablesOf(server).length === 0);
    return this.#sandbox.deny(
      denied.filter((one) => !isUsedElsewhere(one)),
      required.map(({ server }) => server),
    );
  }

  /** A driver in C that takes development's address from a framework's file can only fail. */
  async #withFixedAddresses(): Promise<readonly RefusedServer[]> {
    const refused = new Map<string, RefusedServer>();
    for (const { scheme, file, fixed } of this.#survey.replacements.configured) {
      const kind = kinds.filter(hasNoGuard).find((own) => own.scheme === scheme);
      if (kind?.defaults === undefined || fixed === null || !('path' in fixed || isLocalhost(fixed.host))) continue;
      const ways = 'path' in fixed ? { address: null, sockets: [fixed.path] } : { address: fixed, sockets: [] };
      const { decision, server } = await this.#survey.judge(ways);
      const reason = `${file} has its ${'path' in fixed ? 'socket' : 'port'}, which only the tap can redirect: ${kind.defaults.remedy}`;
      if (decision === 'private') refused.getOrInsert(reason, { server, reason });
    }
    return [...refused.values()];
  }

  /** Whether an entry, or a shell script in its command, creates a server of this kind. */
  #createsServer({ defaults }: ServerKind): boolean {
    const { planned, config, options } = this.#survey.plan;
    return planned.specs.some((spec) => {
      const { cwd } = processSettings(spec, config, options);
      const scripts = (spec.command.match(/\S+\.(?:ba)?sh\b|(?<!\S)(?:\.|bin|scripts?)\/\S+/g) ?? []).map((path) =>
        readIfThere(resolve(cwd, path)),
      );
      return [spec.command, ...scripts].some((text) => defaults?.createsServer?.test(text));
    });
  }
}

/** Whether its drivers in C take defaults from variables, but no variable makes development refuse their login. */
function hasNoGuard(kind: ServerKind | undefined): boolean {
  return kind?.defaults !== undefined && kind.defaults.guardIn === undefined;
}
