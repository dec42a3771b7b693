/** The thread of the proxy and its three ways in. A busy supervisor cannot delay bytes here. */
import { randomBytes, randomInt } from 'node:crypto';
import { parentPort } from 'node:worker_threads';
import { invariant } from '../../base/assert.ts';
import type { CallFacts } from '../../supervisor/observe/model.ts';
import { CallLedger } from '../calls/ledger.ts';
import { TlsPolicies } from '../calls/tls-policies.ts';
import { Channel } from './channel.ts';
import type { ProxyCommands, SupervisorCommands } from './commands.ts';
import { Firewall } from './firewall.ts';
import { OwnPorts } from './own-ports.ts';
import { LinkProxy } from './proxy.ts';
import { SocksServer } from './socks.ts';
import type { CallJudge } from './tap/call-judge.ts';
import { isComplete } from './tap/launchers.ts';
import { Tap } from './tap/tap.ts';

const warn = (message: string) => void supervisor.ask('warn', message);
const ownerOfSocket = async (inode: number, launchers: ReadonlyMap<number, string>) => {
  const owner = await supervisor.ask('ownerOfSocket', inode, launchers);
  return owner.ok ? owner.value : null;
};

const judgeCall: CallJudge = async (caller, target) => {
  const verdict = await supervisor.ask('judgeCall', caller, target);
  return verdict.ok ? verdict.value : { type: 'refuse' };
};

/** A message for each connection would keep waking the supervisor, which only needs periodic updates. */
const callUpdateMs = 20;
const holdingsUpdateMs = 250;
/** The calls that were sent just now, each with its newest facts. */
const recentCalls = new Map<string, CallFacts>();

/** Sends a change at once, and of the changes that follow within `callUpdateMs` only the last. */
function onCall(call: CallFacts): void {
  const key = `${call.caller}>${call.server}`;
  const isRecent = recentCalls.has(key);
  recentCalls.set(key, call);
  if (isRecent) return;
  void supervisor.ask('updateCall', call);
  setTimeout(() => {
    const newest = recentCalls.get(key) ?? call;
    recentCalls.delete(key);
    if (newest !== call) onCall(newest);
  }, callUpdateMs).unref();
}

const password = randomBytes(16).toString('hex');
const random = { below: (bound: number) => randomInt(bound) };
const ledger = new CallLedger(random, () => performance.now());
const proxy = new LinkProxy(random, onCall);
proxy.callHooks = {
  ledger,
  onHit: ({ id }, caller) => supervisor.ask('callHit', id, caller),
  onSpent: ({ id }) => void supervisor.ask('callRuleSpent', id),
};
/** Serves `stale-primary` in a run that records no writes. */
const ownTls = new TlsPolicies([]);
const socks = new SocksServer(proxy, password);
const ports = new OwnPorts(proxy, warn);
const tap = new Tap(proxy, ownerOfSocket, warn, (name) => void supervisor.ask('connectionMissed', name));

invariant(parentPort !== null, 'this is a worker thread');
const supervisor: Channel<ProxyCommands, SupervisorCommands> = new Channel<ProxyCommands, SupervisorCommands>(
  parentPort,
  {
    async setRules(rules) {
      await proxy.prepareCuts(rules);
      const set = proxy.setRules(rules);
      socks.applyRules();
      await Promise.all([ports.applyRules(), tap.applyRules(rules)]);
      if (!set.ok) throw new Error(set.error);
    },
    probe: (links) => proxy.probe(links),
    async observed() {
      ports.countDropped();
      for (const link of await tap.launchers.hitCuts()) proxy.countDatagrams(link);
      return proxy.observed();
    },
    silence: (links) => proxy.silence(links),
    async prepareStalePrimary(tlsCallers) {
      const { StalePrimary } = await import('./stale-primary.ts');
      // A link that is known to require TLS must not fail a second time to show the requirement.
      const tls = proxy.recording?.tls ?? ownTls;
      tls.callers = tlsCallers;
      proxy.newStalePrimary = (call, onChange) => new StalePrimary(call, tls, onChange);
    },
    calls: () => proxy.calls(),
    async watchForWrites() {
      proxy.writeDetectors = (await import('../protocols/first-write.ts')).writeDetectorFor;
    },
    beginSteps() {
      proxy.areStepsRunning = true;
    },
    addCallRule: (rule) => ledger.add(rule),
    removeCallRule: (id) => proxy.removeCallRule(id),
    hideCredentials(values) {
      ledger.credentials = values;
    },
    async recordWrites(firstActionId, tlsCallers, comparesColumns) {
      const { WriteRecording } = await import('../calls/recording.ts');
      proxy.recording = new WriteRecording(ledger, firstActionId, tlsCallers, comparesColumns);
    },
    tlsFallbacks: () => proxy.recording?.tls.fallbacks ?? [],
    startTrace: () => ledger.startTrace(),
    trace: () => ledger.trace(),
    async followEtcdClients(members) {
      const { EtcdClients } = await import('./etcd-clients.ts');
      if (proxy.etcdClients === null) setInterval(() => proxy.updateHoldings(), holdingsUpdateMs).unref();
      proxy.etcdClients ??= new EtcdClients();
      for (const member of members) proxy.etcdClients.members.add(member);
    },
    etcdUses: () => proxy.etcdUses(),
    openCalls: () => proxy.openCalls(),
    retransmittingCalls: () => proxy.retransmittingCalls(),
    hasContactSince(calls, sinceMs) {
      ports.countDropped();
      return calls.some((call) => proxy.hasContactSince(call, sinceMs));
    },
    addMembers: async (members) => ({ port: await socks.addMembers(members), password }),
    portFor: (call, address) => ports.portFor(call, address),
    setRunning(name, isRunning) {
      if (!isRunning) proxy.etcdClients?.exited(name);
      return ports.setRunning(name, isRunning);
    },
    setServices(services) {
      proxy.services = services;
      tap.forgetVerdicts();
      return ports.applyRules();
    },
    publish(name, addresses) {
      proxy.published = [{ name, addresses }, ...proxy.published.filter((other) => other.name !== name)];
    },
    calledPorts: (caller) => tap.calledPorts(caller),
    outsideCalls: () => tap.outsideCalls,
    openTap: (options) => tap.open(options, judgeCall),
    originOf: (port) => proxy.originOf(port),
    launchers: () => tap.launchers.facts,
    openFirewall(program) {
      const ignoresMute = (name: string) =>
        isComplete(
          tap.launchers.facts.filter((launcher) => launcher.name === name),
          'tcp',
        );
      proxy.dropping = { firewall: new Firewall(program), ignoresMute, onFailed: warn };
    },
    async close() {
      socks.close();
      tap.close();
      await ports.close();
      proxy.close();
    },
  },
);
