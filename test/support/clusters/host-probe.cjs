// Loaded into a host with --require. It plants bugs that a client can set off, and says what the host holds when it gets SIGWINCH.
const { AsyncLocalStorage } = require('node:async_hooks');
const { appendFileSync, readdirSync, renameSync, writeFileSync } = require('node:fs');
const { Socket } = require('node:net');
const { getHeapStatistics } = require('node:v8');
const { isMainThread } = require('node:worker_threads');

const bugs = {
  'crash-at-once': (fail) => fail(),
  'crash-in-a-timer': (fail) => setTimeout(fail),
  'crash-in-a-promise': (fail) => Promise.resolve().then(fail),
};
const { emit } = Socket.prototype;
Socket.prototype.emit = function (event, ...values) {
  const wasHeard = emit.call(this, event, ...values);
  const [chunk] = values;
  // Only what a client sends to a member counts. The relay's thread sees the same bytes.
  if (!isMainThread || event !== 'data' || !this.server || !Buffer.isBuffer(chunk)) return wasHeard;
  const key = Object.keys(bugs).find((one) => chunk.includes(one));
  bugs[key]?.(() => {
    throw new Error('a planted bug');
  });
  return wasHeard;
};

if (process.env.HOST_PROBE_FILE) appendFileSync(`${process.env.HOST_PROBE_FILE}.pids`, `${process.pid}\n`);

// Whatever a member leaves behind, such as a timer or a socket, holds its scope.
const scopes = [];
const seen = new WeakSet();
const { run } = AsyncLocalStorage.prototype;
AsyncLocalStorage.prototype.run = function (scope, ...rest) {
  if (scope !== null && !seen.has(scope)) {
    seen.add(scope);
    scopes.push(new WeakRef(scope));
  }
  return run.call(this, scope, ...rest);
};
const membersHeld = () => scopes.filter((scope) => scope.deref() !== undefined).length;

process.on('SIGWINCH', async () => {
  // The last timers of a run end within a second, and what waits for a finalizer goes in a later round.
  for (let round = 0; round < 4 || (round < 100 && membersHeld() > 0); round++) {
    await new Promise((later) => setTimeout(later, 100));
    globalThis.gc();
  }
  const held = {
    members: membersHeld(),
    heapBytes: getHeapStatistics().used_heap_size,
    bufferBytes: process.memoryUsage().arrayBuffers,
    handles: process.report.getReport().libuv.length,
    descriptors: readdirSync('/proc/self/fd').length,
    threads: readdirSync('/proc/self/task').length,
    listeners: process.eventNames().reduce((sum, name) => sum + process.listenerCount(name), 0),
  };
  const file = process.env.HOST_PROBE_FILE;
  writeFileSync(`${file}.part`, JSON.stringify(held));
  renameSync(`${file}.part`, file);
});
