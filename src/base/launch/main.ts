/**
 * The launcher, which the build writes to dist/etcd.js, clusterctl.js and the like. It makes the process behave as a program in Go does, and
 * runs the bundle of the same name. It is compiled at every start, so it must stay small.
 */
import { writeFileSync } from 'node:fs';
import { join, parse } from 'node:path';
import { CachedScript } from './code-cache.ts';
import { keepDebuggerClosed } from './debugger.ts';
import { handOver } from './handover.ts';
import { limitHeap } from './heap-limit.ts';
import { LateBundles } from './late-bundles.ts';
import { nodeFlags, nodeMajorMin, passNodeOn, restoreNodeOptions } from './node.ts';
import { ignoreSignals, inheritedIgnoredSignals } from './signals.ts';

const program = parse(__filename).name;
// node.sh does not check the version of CLUSTERCTL_NODE.
if (Number.parseInt(process.versions.node, 10) < nodeMajorMin) {
  const found = `this is ${process.versions.node} (${process.execPath})`;
  process.stderr.write(`${program}: needs Node ${nodeMajorMin} or newer, ${found}: set CLUSTERCTL_NODE to one\n`);
  process.exit(1);
}
if (process.platform === 'win32') {
  process.stderr.write(`${program}: Windows itself is not supported: use WSL (https://aka.ms/wsl)\n`);
  process.exit(1);
}

if (!program.startsWith('etcd')) passNodeOn();
keepDebuggerClosed();
// Node's warnings are for those who change this program, and ask for them with --trace-warnings.
if (!nodeFlags.includes('--trace-warnings')) process.removeAllListeners('warning');
const ignoredSignals = inheritedIgnoredSignals();
ignoreSignals(ignoredSignals);
restoreNodeOptions();
nameProcess(program.endsWith('host') ? 'clusterctl-host' : program);

const bundle = join(__dirname, `${program}.bundle.js`);
const script = new CachedScript(bundle, program);
const late = new LateBundles(__dirname, require);
handOver({
  ignoredSignals,
  warmedUp() {
    script.warmedUp();
    late.warmedUp();
    // Not sooner, because Node compiles its own modules anew once V8's flags have changed.
    if (program === 'etcd' || program === 'member-host') limitHeap();
  },
  loadCached: (name) => late.load(name),
});
script.run()(exports, require, module, bundle, __dirname);

/**
 * Replaces the name `node`, so that `pgrep -x`, `pidof`, `killall` and `top` know the program. Does nothing outside Linux, where the supervisor
 * finds processes by an environment that `ps` reads from behind the command line.
 */
function nameProcess(name: string): void {
  if (process.platform !== 'linux') return;
  const commandLine = [name, ...process.argv.slice(2)].join(' ');
  // Node has lost the bytes that are not UTF-8. The kernel's copy must stay, because etcdctl reads them there.
  if (!commandLine.includes('\ufffd')) process.title = commandLine;
  try {
    writeFileSync('/proc/self/comm', name); // the title has put its first 15 bytes there
  } catch {
    // Without /proc, no tool can look for the name.
  }
}
