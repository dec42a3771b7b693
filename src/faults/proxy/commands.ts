/** The calls between the supervisor's thread and the proxy's thread. */

import type { CallFacts } from '../../supervisor/observe/model.ts';
import type { Address } from '../../supervisor/participant.ts';
import type { OutsideCall } from '../../supervisor/services/undeclared.ts';
import type { TlsFallback } from '../calls/tls-policies.ts';
import type { CallRule, TracedCall } from '../model/call.ts';
import type { EtcdUse } from '../model/etcd-use.ts';
import type { Link, LinkObservation, LinkRule } from '../model/link-backend.ts';
import type { Call, LinkProxy } from './proxy.ts';
import type { FabricMember } from './socks.ts';
import type { CallJudge } from './tap/call-judge.ts';
import type { LauncherFacts } from './tap/launchers.ts';
import type { TapOptions } from './tap/tap.ts';

export interface ProxyCommands {
  /** Replaces the rules of all links, and resolves when the rules apply to new connections as well. */
  setRules(rules: readonly LinkRule[]): Promise<void>;
  probe(links: readonly Link[]): void;
  observed(): Promise<readonly LinkObservation[]>;
  silence(links: readonly Link[]): number;
  prepareStalePrimary(tlsCallers: readonly string[]): Promise<void>;
  /** Returns the current facts of all calls through the relay. */
  calls(): readonly CallFacts[];
  watchForWrites(): Promise<void>;
  beginSteps(): void;
  addCallRule(rule: CallRule): void;
  /** See `CallLedger.remove`. */
  removeCallRule(id: number): string | null;
  hideCredentials(values: readonly string[]): void;
  recordWrites(firstActionId: number, tlsCallers: readonly string[], comparesColumns?: boolean): Promise<void>;
  tlsFallbacks(): readonly TlsFallback[];
  startTrace(): readonly TracedCall[];
  trace(): readonly TracedCall[];
  followEtcdClients(members: readonly string[]): Promise<void>;
  etcdUses(): readonly EtcdUse[];
  openCalls(): readonly Call[];
  retransmittingCalls(): readonly Call[];
  hasContactSince(calls: readonly Call[], sinceMs: number): boolean;
  /** Adds members to the fabric, and resolves to the port and the password of its SOCKS server. */
  addMembers(members: readonly FabricMember[]): Promise<{ readonly port: number; readonly password: string }>;
  portFor(call: Call, address: Address): Promise<number>;
  setRunning(name: string, isRunning: boolean): Promise<void>;
  setServices(services: LinkProxy['services']): Promise<void>;
  /** Replaces the addresses at which the containers of a process are reached. */
  publish(name: string, addresses: readonly Address[]): void;
  /** See `Tap.calledPorts`. */
  calledPorts(caller: string): readonly number[];
  outsideCalls(): readonly OutsideCall[];
  /** Resolves to the name of the socket that launchers connect to. */
  openTap(options: TapOptions): Promise<string>;
  originOf(port: number): number | null;
  launchers(): readonly LauncherFacts[];
  /** Lets the relay drop packets. `program` is the path of the compiled `tap-drop.c`. */
  openFirewall(program: string): void;
  close(): Promise<void>;
}

export interface SupervisorCommands {
  connectionMissed(caller: string): void;
  warn(message: string): void;
  judgeCall: CallJudge;
  /** The call is held until the promise resolves. */
  callHit(ruleId: number, caller: string): Promise<void>;
  callRuleSpent(ruleId: number): Promise<void>;
  updateCall(call: CallFacts): void;
  /**
   * Runs in the supervisor's thread, which knows a process from its start. In the proxy, the lookup would stall
   * traffic.
   */
  ownerOfSocket(inode: number, launchers: ReadonlyMap<number, string>): string | null;
}
