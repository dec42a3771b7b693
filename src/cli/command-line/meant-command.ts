/** Finds the command line that somebody means who types a command that clusterctl does not have. Pure. */
import { shellWord } from '../../base/shell/shell-word.ts';
import { suggest } from '../../base/text/suggest.ts';
import { faultVerbs } from '../../faults/table.ts';
import { remoteWords } from '../commands/run.ts';

/** What docker compose, process-compose, overmind and pm2 call our commands. */
const ofOtherTools: ReadonlyMap<string, string> = new Map([
  ['up', 'start'],
  ['down', 'stop'],
  ['quit', 'stop'],
  ['kill', 'stop'],
  ['ps', 'status'],
  ['ls', 'status'],
  ['connect', 'attach'],
  ['echo', 'attach'],
  ['tail', 'logs -f'],
  ['validate', 'check'],
]);

const ofEtcdctl = ['put', 'get', 'del', 'txn', 'watch', 'lease', 'lock', 'elect', 'member', 'endpoint', 'snapshot'];

/** Returns the words to type after `clusterctl` instead of these, or null if nothing is near. `known` are the names of our commands. */
export function meantCommand([name = '', ...rest]: readonly string[], known: readonly string[]): string | null {
  const below = (command: string) => [command, name, ...rest].map(shellWord).join(' ');
  const ours = ofOtherTools.get(name);
  if (remoteWords.includes(name)) return below('run');
  if (name === 'heal' && rest.length === 0) return 'fault heal --all';
  // `kill` alone ends everything in other tools.
  if (faultVerbs.some((verb) => verb === name) && (ours === undefined || rest.length > 0)) return below('fault');
  if (ofEtcdctl.includes(name) && rest.length > 0) return below('etcdctl');
  if (name === 'up' && rest.some((word) => /^(?:-[dD]|--detach(?:ed)?)$/.test(word))) return 'start --detach';
  return ours ?? suggest(name, known);
}
