/** What the control of faults needs from its run. */
import type { Random } from '../../base/ports.ts';
import type { Result } from '../../base/result.ts';
import type { FileLoss } from '../../supervisor/containers/container-data.ts';
import type { RunEvent } from '../../supervisor/observe/model.ts';
import type { StandIns } from '../etcd/stand-ins.ts';
import type { LiveParticipant } from '../model/live-state.ts';
import type { FaultTools } from '../model/tools.ts';
import type { FaultPlan } from '../planning/plan.ts';
import type { OutsideServers } from './outside-servers.ts';
import type { Procedures } from './procedures.ts';

export interface FaultOptions extends FaultTools {
  readonly procedures: Pick<Procedures, 'begin' | 'end' | 'close'>;
  /** Adapts a plan to the fault commands of a remote cluster. Absent if the run has none. */
  adopt?(plan: FaultPlan): Result<FaultPlan, string>;
  /** Called before each injection. The callback can refuse the injection. */
  prepareInjection?(): Result<void, string>;
  readonly standIns?: StandIns;
  readonly outsideServers?: OutsideServers;
  /** Resolves to what the containers of a process lose if the process exits now. */
  fileLosses?(name: string, isGraceful: boolean): Promise<readonly FileLoss[]>;
  /** Returns the running processes and the current leader of each cluster. */
  participants(): Promise<readonly LiveParticipant[]>;
  readonly random: Random;
  /** Returns the Unix time in milliseconds. */
  now(): number;
  readonly onEvent: (event: RunEvent) => void;
}
