// Responds with 200 if it can connect to db, and with 504 if the handshake hangs. Like nginx, it gives up root without exec.
import { createServer } from 'node:http';
import { connect } from 'node:net';

if (process.getuid() === 0) process.setuid('nobody');
createServer((_, response) => {
  const socket = connect({ host: '127.0.0.1', port: Number(process.env.CLUSTERCTL_PORT_DB), timeout: 500 });
  for (const [event, status] of Object.entries({ connect: 200, error: 502, timeout: 504 }))
    socket.once(event, () => {
      // A cut of a link that never carries data proves nothing.
      if (event === 'connect') socket.write('\r\n');
      socket.destroy();
      response.writeHead(status).end();
    });
}).listen(process.env.PORT, '127.0.0.1');
