// Asks the test where each connection to this machine goes. NODE_OPTIONS loads it where there is no tap: see preloads.ts.
// It waits below net.Socket, where connect() is asynchronous anyway. A later call of Socket.connect() would forget an earlier end().
const { realpathSync } = require('node:fs');
const { Socket } = require('node:net');
const { basename, join, resolve } = require('node:path');

const guard = join(__dirname, 'preload.sock');
const loaded = Symbol.for('clusterctl.guard');
// A test's spy must not count the connections to the guard.
const { connect } = Socket.prototype;

// Bun, Deno and Node's permission model hide the handles, and may forbid even to read a variable. The sandbox still covers them.
const hasHandles = !process.versions.bun && !process.versions.deno && !process.permission;
// A test within a test loads its own copy too.
if (hasHandles && !globalThis[loaded] && !isOwnProgram()) {
  globalThis[loaded] = true;
  const caller = process.env.CLUSTERCTL_GUARD_CALLER ?? decodeURIComponent(basename(__filename).split('@')[0]);
  const [tcp, pipe] = [binding('tcp_wrap').TCP.prototype, binding('pipe_wrap').Pipe.prototype];
  const [connect4, connect6, connectPipe] = [tcp.connect, tcp.connect6, pipe.connect];
  const isOwnPort = followOwnPorts(tcp);
  const guardedTcp = (direct) =>
    function (request, host, port) {
      const begin = (moved) =>
        moved === null
          ? direct.call(this, request, host, port)
          : connect4.call(this, request, '127.0.0.1', Number(moved));
      return isOwnPort(host, port) ? begin(null) : later(this, request, `${caller}\t${host}\t${port}`, begin);
    };
  tcp.connect = guardedTcp(connect4);
  tcp.connect6 = guardedTcp(connect6);
  pipe.connect = function (request, path, ...rest) {
    const begin = (moved) => connectPipe.call(this, request, moved ?? path, ...rest);
    const isDirect = path === guard || path.startsWith('\0');
    return isDirect ? begin(null) : later(this, request, `${caller}\t${resolve(path)}`, begin);
  };
}

function isOwnProgram() {
  try {
    const main = realpathSync(process.argv[1]);
    return ['bin', 'dist'].some((folder) => main.startsWith(`${process.env.CLUSTERCTL_GUARD_PROGRAMS}/${folder}/`));
  } catch {
    return false;
  }
}

/** With --pending-deprecation, the warning about process.binding() would be the program's. */
function binding(name) {
  const isSilenced = !process.noDeprecation;
  if (isSilenced) process.noDeprecation = true;
  try {
    return process.binding(name);
  } finally {
    if (isSilenced) delete process.noDeprecation;
  }
}

/**
 * Returns whether this thread has bound an address at a port that the kernel has chosen, so that no outside server is there. supertest opens
 * such a port for each request, and to find its owner, the test would have to run lsof on macOS.
 */
function followOwnPorts(tcp) {
  const handles = new Map();
  const addressOf = (handle) => {
    const name = {};
    return handle?.getsockname(name) === 0 ? name : {};
  };
  for (const method of ['bind', 'bind6']) {
    const bind = tcp[method];
    tcp[method] = function (host, port, flags) {
      const error = bind.call(this, host, port, flags);
      if (!port && !flags) handles.set(addressOf(this).port, new WeakRef(this));
      return error;
    };
  }
  return (host, port) => {
    const bound = addressOf(handles.get(port)?.deref());
    return bound.port === port && [host, '::', host.includes(':') ? host : '0.0.0.0'].includes(bound.address);
  };
}

/** Calls `begin` with the port or the path that the test names, or with null. Like it, this returns 0 or a negative error number. */
function later(handle, request, line, begin) {
  const { errno } = require('node:os').constants;
  const { close } = handle;
  let [response, isClosed] = ['', false];
  handle.close = (...args) => {
    isClosed = true;
    return close.apply(handle, args);
  };
  const socket = connect.call(new Socket(), guard).setEncoding('utf8');
  socket.write(`${line}\n`);
  socket.on('data', (text) => (response += text)).on('error', () => {});
  socket.on('close', () => {
    const verdict = response.trim() || 'refuse';
    const refusal = isClosed ? errno.ECANCELED : verdict === 'refuse' ? errno.ECONNREFUSED : 0;
    const error = -refusal || begin(verdict === 'direct' ? null : verdict);
    if (error) request.oncomplete(error, handle, request, false, false);
  });
  return 0;
}
