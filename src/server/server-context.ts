/** What the parts of a running server share: its settings, where it logs and counts, and the faults that are ordered for it. */

import type { Clock } from '../base/ports.ts';
import type { EnvironmentVariables } from '../base/shell/environment-variables.ts';
import type { Admin } from './admin/admin.ts';
import type { EtcdConfig } from './config/config.ts';
import type { Logger } from './log/logger.ts';
import type { AllMetrics } from './metrics/scrape.ts';

/** What differs between a member with a process of its own and one that shares a process. */
export interface HostProcess {
  readonly environment: EnvironmentVariables;
  /** Prints on the member's standard error. */
  printError(text: string): void;
  /** Makes a start fail that is still waiting for the other founders. */
  readonly aborted?: AbortSignal;
}

export interface ServerContext {
  readonly hostProcess: HostProcess;
  readonly config: EtcdConfig;
  readonly logger: Logger;
  readonly metrics: AllMetrics;
  /** Runs wrong if a fault is ordered for it. */
  readonly clock: Clock;
  /** Null unless the environment names an admin socket. */
  readonly admin: Admin | null;
}
