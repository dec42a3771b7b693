/** A project with three members that agree through files. `BUG` selects a defect. */

/**
 * The file `leader` has the term and the name of the leader, who touches it all the time. If it is stale, the next
 * member in turn takes over. A restarted member with the defect `stuck` never commits again.
 */
const member = `
const fs = require('fs'), { PS, PORT, BUG, CLUSTERCTL_STATE_DIR: folder } = process.env;
const read = (name) => { try { return fs.readFileSync(folder + '/' + name, 'utf8'); } catch { return ''; } };
const write = (name, text) => { fs.writeFileSync(folder + '/new-' + PS, text); fs.renameSync(folder + '/new-' + PS, folder + '/' + name); };
const hasRestarted = read(PS) !== '';
write(PS, 'started');
let commit = 0;
const state = () => JSON.parse(read('leader') || '{ "name": "kv.1", "term": 5, "commit": 0 }');
setInterval(() => {
  const now = state();
  const isNext = PS === 'kv.' + ((Number(now.name.slice(3)) % 3) + 1);
  if (now.name === PS) write('leader', JSON.stringify({ ...now, commit: now.commit + 1, atMs: Date.now() }));
  else if (isNext && Date.now() - now.atMs > 3000 && BUG !== 'no-failover')
    write('leader', JSON.stringify({ ...now, name: PS, term: now.term + 1, atMs: Date.now() }));
  if (!(hasRestarted && BUG === 'stuck')) commit = now.commit;
}, 50);
require('http').createServer((_, response) => {
  const { name, term } = state();
  response.end(JSON.stringify({ role: name === PS ? 'leader' : 'follower', term: hasRestarted && BUG === 'forgets-term' ? 1 : term, commit }));
}).listen(PORT, '127.0.0.1');
`;

export function fileRaft(settings = ''): Readonly<Record<string, string>> {
  return {
    'kv.cjs': member,
    Procfile: `kv: "${process.execPath}" kv.cjs\n`,
    'clusterctl.yaml': `processes: { kv: { replicas: 3, ready: port } }
clusters: { store: { members: [kv], http: /status, path: role, term: term, commit: commit, leader: leader, ${settings} } }`,
  };
}
