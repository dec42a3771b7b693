// Asks the test where each connection to this machine goes. NODE_OPTIONS loads it where there is no tap: see preloads.ts.
const { realpathSync } = require('node:fs');
const net = require('node:net');
const { resolve } = require('node:path');

const { CLUSTERCTL_GUARD: guard, CLUSTERCTL_GUARD_CALLER: caller, CLUSTERCTL_GUARD_PROGRAMS: programs } = process.env;
const loaded = Symbol.for('clusterctl.guard');
const { connect } = net.Socket.prototype;

// A test within a test loads its own copy too.
if (guard && !globalThis[loaded] && !isOwnProgram()) {
  globalThis[loaded] = true;
  net.Socket.prototype.connect = guardedConnect;
}

function isOwnProgram() {
  try {
    const main = realpathSync(process.argv[1]);
    return ['bin', 'dist'].some((folder) => main.startsWith(`${programs}/${folder}/`));
  } catch {
    return false;
  }
}

function guardedConnect(...args) {
  // net.connect() passes its arguments in one array.
  const [first, ...rest] = Array.isArray(args[0]) ? args[0] : args;
  const isPath = typeof first === 'string' && !(Number(first) >= 0);
  const given = isPath ? { path: first } : { port: first, host: rest.find((word) => typeof word === 'string') };
  const options = typeof first === 'object' && first !== null ? first : given;
  const { path, host, port } = options;
  const isValid = path ? typeof path === 'string' && !path.startsWith('\0') : Number(port) > 0 && Number(port) < 65_536;
  if (!isValid) return connect.apply(this, args);

  const wasDestroyed = this.destroyed;
  const onConnect = rest.find((word) => typeof word === 'function');
  // Until then, writes wait as they do for any connection.
  this.connecting = true;
  ask(path ? resolve(path) : `${host || 'localhost'}\t${Number(port)}`, (response) => {
    if (this.destroyed && !wasDestroyed) return;
    // Nothing can listen at a directory, or at port 0.
    const refused = path ? { path: '/' } : { host: '127.0.0.1', port: 0 };
    const moved = path ? { path: response } : { host: '127.0.0.1', port: Number(response) };
    const target = response === 'direct' ? {} : response === 'refuse' ? refused : moved;
    try {
      connect.call(this, { ...options, ...target }, ...(onConnect ? [onConnect] : []));
    } catch (error) {
      this.destroy(error);
    }
  });
  return this;
}

function ask(target, onResponse) {
  let response = '';
  const socket = connect.call(new net.Socket(), { path: guard });
  socket.setEncoding('utf8').write(`${caller}\t${target}\n`);
  socket.on('data', (text) => (response += text)).on('error', () => {});
  socket.on('close', () => onResponse(response.trim() || 'refuse'));
}
