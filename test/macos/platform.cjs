// Makes `process.platform` say darwin to clusterctl and to its tests. kernel.c has every Node run this first.
const own = `--require "${__filename}"`;
const options = process.env.NODE_OPTIONS;
if (options === own) delete process.env.NODE_OPTIONS;
else if (options?.startsWith(own)) process.env.NODE_OPTIONS = options.slice(own.length + 1);

/** Node and the packages must load their code for Linux. */
function platform() {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, frames) => frames, stackTraceLimit: 2 });
  const [, caller] = new Error().stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  return /^node:|\/node_modules\/(?!clusterctl\/)/.test(caller?.getFileName() ?? '') ? 'linux' : 'darwin';
}
Object.defineProperty(process, 'platform', { get: platform, configurable: true });

// The launcher asks which Node it runs on. The answer must be that of the build, whose compiled code a Mac would use too.
const { stringify } = JSON;
JSON.stringify = (value, ...rest) => {
  const isIdentity = Array.isArray(value) && value[0] === process.versions;
  return stringify(isIdentity ? value.map((part) => (part === 'darwin' ? 'linux' : part)) : value, ...rest);
};

// On Linux, Node's recursive watcher follows each file's inode, and so misses the deletion of a file that was saved atomically. macOS
// reports every path. So does a watcher for each folder.
const fs = require('node:fs');
const { EventEmitter } = require('node:events');
const { join } = require('node:path');
const { lstatSync, readdirSync, watch } = fs;

/** On macOS, fs.watch returns before its event stream runs, and earlier changes are lost. Node's own tests wait this long for it. */
const streamStartMs = 200;

function watchTree(root, { persistent }, listener) {
  const startMs = performance.now() + streamStartMs;
  const watchers = new Map();
  const remove = (below) => {
    for (const [path, watcher] of watchers) {
      if (below !== '.' && path !== below && !path.startsWith(`${below}/`)) continue;
      watcher.close();
      watchers.delete(path);
    }
  };
  const add = (below) => {
    const onEvent = (event, name) => {
      const path = join(below, name);
      if (event === 'rename') renew(path);
      if (performance.now() >= startMs) listener(event, path);
    };
    watchers.set(below, watch(join(root, below), { persistent }, onEvent));
    for (const entry of readdirSync(join(root, below), { withFileTypes: true }))
      if (entry.isDirectory()) renew(join(below, entry.name));
  };
  const renew = (below) => {
    remove(below);
    try {
      if (lstatSync(join(root, below)).isDirectory()) add(below);
    } catch {
      // The folder is gone or unreadable.
    }
  };
  add('.');
  return Object.assign(new EventEmitter(), { close: () => remove('.') });
}
fs.watch = (...given) => (given[1]?.recursive === true ? watchTree(...given) : watch(...given));
require('node:module').syncBuiltinESMExports();
