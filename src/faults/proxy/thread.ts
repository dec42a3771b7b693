/** The supervisor's handle on the proxy thread, which starts with the first command. */

import type { Worker } from 'node:worker_threads';
import type { Notice } from '../../base/notices/notice.ts';
import { qualifier } from '../../base/notices/qualifier.ts';
import { startThread } from '../../base/own-files.ts';
import { messageOf } from '../../base/thrown.ts';
import type { CallFacts } from '../../supervisor/observe/model.ts';
import { observedCaller } from '../../supervisor/participant.ts';
import type { Trigger } from '../model/tools.ts';
import { type Answer, Channel } from './channel.ts';
import type { ProxyCommands, SupervisorCommands } from './commands.ts';
import type { CallJudge } from './tap/call-judge.ts';
import { ownerOfSocket } from './tap/socket-owner.ts';

interface Started {
  readonly worker: Worker;
  readonly channel: Channel<SupervisorCommands, ProxyCommands>;
}

export class ProxyThread {
  /** The running processes by name, among which the tap looks for servers. */
  readonly pids = new Map<string, number>();
  /** The armed faults, by the id of their rule. */
  readonly triggers = new Map<number, Trigger>();
  /** The processes of which the tap has let a connection bypass the relay. */
  readonly missedCallers = new Set<string>();
  /** Decides about the calls of a tap that guards. */
  judgeCall: CallJudge = async () => ({ type: 'refuse' });
  readonly #script: string;
  readonly #report: (notice: Notice) => void;
  readonly #calls = new Map<string, CallFacts>();
  #started: Started | null = null;

  /** `script` is the bundle of `worker.ts`. `report` gets the proxy's warnings, and one message if the thread fails. */
  constructor(script: string, report: (notice: Notice) => void) {
    this.#script = script;
    this.#report = report;
  }

  get isStarted(): boolean {
    return this.#started !== null;
  }

  /** All pairs that have connected through the relay, oldest first. The counts lag by some milliseconds. */
  get calls(): readonly CallFacts[] {
    return [...this.#calls.values()].filter(({ caller }) => caller !== observedCaller);
  }

  ask<Name extends keyof ProxyCommands>(
    name: Name,
    ...args: Parameters<ProxyCommands[Name]>
  ): Promise<Answer<ProxyCommands[Name]>> {
    this.#started ??= this.#start();
    return this.#started.channel.ask(name, ...args);
  }

  /** Ends the thread and every connection in it. */
  async close(): Promise<void> {
    if (this.#started === null) return;
    const { worker, channel } = this.#started;
    await channel.ask('close');
    channel.close('the proxy for links is closed');
    await worker.terminate();
  }

  #start(): Started {
    const worker = startThread(this.#script, { name: 'link-proxy' });
    const channel = new Channel<SupervisorCommands, ProxyCommands>(worker, {
      warn: (text) => this.#report(qualifier('relay-error', text)),
      judgeCall: (caller, target) => this.judgeCall(caller, target),
      callHit: async (id, caller) => this.triggers.get(id)?.hit(caller),
      callRuleSpent: async (id) => this.triggers.get(id)?.spent(),
      updateCall: (call) => void this.#calls.set(`${call.caller}>${call.server}`, call),
      connectionMissed: (caller) => void this.missedCallers.add(caller),
      ownerOfSocket: (inode, launchers) =>
        ownerOfSocket(inode, new Map([...launchers, ...[...this.pids].map(([name, pid]) => [pid, name] as const)])),
    });
    worker.on('error', (error) => {
      const message = `the proxy for links failed: ${messageOf(error)}`;
      channel.close(message);
      this.#report(message);
    });
    worker.on('exit', () => channel.close('the proxy for links has exited: restart the run'));
    return { worker, channel };
  }
}
