// Serves a set: PUT /VALUE adds a value, and GET / lists all. The arguments are the data folder and the way it saves.
import * as fs from 'node:fs';
import { createServer } from 'node:http';

const [folder, way] = process.argv.slice(2);
fs.mkdirSync(folder, { recursive: true });
process.chdir(folder);
if (way === 'unsynced-id') {
  if (!fs.existsSync('node-id')) fs.writeFileSync('node-id', '1');
  JSON.parse(fs.readFileSync('node-id', 'utf8'));
}
const log = fs.openSync('log', fs.constants.O_RDWR | fs.constants.O_CREAT);
const [text] = fs.readFileSync(log, 'utf8').split('\0');
let end = way === 'trusts-tail' ? text.length : text.lastIndexOf('\n') + 1;
fs.ftruncateSync(log, end);
fs.fsyncSync(log);
const values = (text.slice(0, end).match(/.+/g) ?? []).map((line) => JSON.parse(line).trim());
const recordOf = (value) => `${JSON.stringify(value.padEnd(way === 'trusts-tail' ? 9_000 : 0))}\n`;
let hasFailed = false;

function append(value) {
  if (hasFailed && way !== 'skips-failed-write') throw new Error('restart required');
  const record = recordOf(value);
  hasFailed = true;
  end += record.length;
  if (fs.writeSync(log, record, end - record.length) < record.length) throw new Error('short write');
  fs.fsyncSync(log);
  hasFailed = false;
}

function rewrite(value) {
  const all = [...values, value].map(recordOf).join('');
  if (way === 'overwrites') return fs.writeFileSync('log', all, { flush: true });
  fs.writeFileSync('next', all);
  fs.renameSync('next', 'log');
}

createServer(({ method, url }, response) => {
  try {
    if (method === 'GET') return response.end(JSON.stringify(values));
    (way === 'overwrites' || way === 'never-syncs' ? rewrite : append)(url.slice(1));
    values.push(url.slice(1));
    response.end();
  } catch (error) {
    response.writeHead(500).end(error.message);
  }
}).listen(Number(process.env.PORT), '127.0.0.1');
