// Serves a set from LevelDB with synchronous writes: PUT /VALUE adds a value, and GET / lists all.
import { createServer } from 'node:http';
import { ClassicLevel } from 'classic-level';

const db = new ClassicLevel(process.argv[2]);
await db.open().catch((error) => Promise.reject(error.cause));
createServer(({ method, url }, response) => {
  (method === 'PUT' ? db.put(url.slice(1), 'x', { sync: true }) : db.keys().all()).then(
    (values) => response.end(JSON.stringify(values ?? {})),
    (error) => response.writeHead(500).end(error.message),
  );
}).listen(Number(process.env.PORT), '127.0.0.1');
