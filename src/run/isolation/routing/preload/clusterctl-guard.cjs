// Asks the test where each connection to this machine goes. NODE_OPTIONS loads it where there is no tap: see preloads.ts.
// It waits below net.Socket, where connect() is asynchronous anyway. A later call of Socket.connect() would forget an earlier end().
const { realpathSync } = require('node:fs');
const { connect } = require('node:net');
const { errno } = require('node:os').constants;
const { resolve } = require('node:path');

const { CLUSTERCTL_GUARD: guard, CLUSTERCTL_GUARD_CALLER: caller, CLUSTERCTL_GUARD_PROGRAMS: programs } = process.env;
const loaded = Symbol.for('clusterctl.guard');

// A test within a test loads its own copy too. Bun and Deno have other handles.
if (guard && !globalThis[loaded] && !process.versions.bun && !process.versions.deno && !isOwnProgram()) {
  globalThis[loaded] = true;
  const [tcp, pipe] = [process.binding('tcp_wrap').TCP.prototype, process.binding('pipe_wrap').Pipe.prototype];
  const [connect4, connect6, connectPipe] = [tcp.connect, tcp.connect6, pipe.connect];
  const guardedTcp = (direct) =>
    function (request, host, port) {
      return later(this, request, `${host}\t${port}`, (moved) =>
        moved === null
          ? direct.call(this, request, host, port)
          : connect4.call(this, request, '127.0.0.1', Number(moved)),
      );
    };
  tcp.connect = guardedTcp(connect4);
  tcp.connect6 = guardedTcp(connect6);
  pipe.connect = function (request, path, ...rest) {
    const begin = (moved) => connectPipe.call(this, request, moved ?? path, ...rest);
    return path === guard || path.startsWith('\0') ? begin(null) : later(this, request, resolve(path), begin);
  };
}

function isOwnProgram() {
  try {
    const main = realpathSync(process.argv[1]);
    return ['bin', 'dist'].some((folder) => main.startsWith(`${programs}/${folder}/`));
  } catch {
    return false;
  }
}

/** Calls `begin` with the port or the path of a stand-in, or with null. Like it, this returns 0 or a negative error number. */
function later(handle, request, target, begin) {
  const { close } = handle;
  let [response, isClosed] = ['', false];
  handle.close = (...args) => {
    isClosed = true;
    return close.apply(handle, args);
  };
  const socket = connect(guard).setEncoding('utf8');
  socket.write(`${caller}\t${target}\n`);
  socket.on('data', (text) => (response += text)).on('error', () => {});
  socket.on('close', () => {
    const verdict = response.trim() || 'refuse';
    const refusal = isClosed ? errno.ECANCELED : verdict === 'refuse' ? errno.ECONNREFUSED : 0;
    const error = -refusal || begin(verdict === 'direct' ? null : verdict);
    if (error) request.oncomplete(error, handle, request, false, false);
  });
  return 0;
}
