/** How the calls of a test's programs get to the policy, and from there to their servers. A test has one routing for its processes, and one for its commands. */

import type { Qualifier } from '../../../base/notices/qualifier.ts';
import type { EnvironmentVariables } from '../../../base/shell/environment-variables.ts';
import type { CommandGuard } from '../../../supervisor/process/launcher.ts';
import type { CallerRole } from '../policy/policy.ts';
import type { RefusedServer } from '../servers/refusals.ts';
import type { Redirects } from './redirects.ts';

export interface Routing {
  /** Whether the policy decides on every call before it is made. Otherwise the open connections must be watched. */
  readonly seesAllCalls: boolean;
  /** Call this after each survey, if it routes programs in this role. Resolves to the servers from which it cannot keep them. */
  prepare(role: CallerRole): Promise<readonly RefusedServer[]>;
  /** Resolves to the addresses that change in the variables of this caller. `isStrict`: development may be made to refuse its logins. */
  redirectsFor(caller: string, role: CallerRole, isStrict: boolean): Promise<Redirects>;
  /** Returns the other variables that must change in `env`. */
  variablesFor(env: EnvironmentVariables, caller: string): Readonly<Record<string, string>>;
  /** Returns what must start a program. A process gets the tap's launcher together with the relay. */
  guardFor(role: CallerRole): CommandGuard;
  /** Returns the blockers that this output of a process shows. */
  readOutput(name: string, output: Buffer): readonly Qualifier[];
  /** Returns what may explain a failure. `failure` is what is known of the failed commands. */
  failureHints(failure: string): readonly Qualifier[];
}
