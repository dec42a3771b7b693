// Stands for whatever the lock protects. POST /NAME/TURN prints a page, and GET /NAME answers with 200 once that worker has printed.
// POST /NAME/TURN/TIME prints it only before that time.
import { createServer } from 'node:http';

const users = new Set();
let newest = { name: 'nobody', turn: 0 };

function print(name, turn) {
  users.add(name);
  if (turn < newest.turn) console.log(`two holders: ${name} prints, but the lock has gone to ${newest.name}`);
  if (turn <= newest.turn) return;
  console.log(`${name} begins to print`);
  newest = { name, turn };
}

createServer((request, response) => {
  const [, name, turn, until = Infinity] = request.url.split('/');
  if (request.method === 'POST' && Date.now() < Number(until)) print(name, Number(turn));
  response.writeHead(users.has(name) ? 200 : 404).end();
}).listen(process.env.PORT, '127.0.0.1');
