/** `clusterctl etcdctl` and `clusterctl etcdutl`. `bin/clusterctl` starts these programs itself, so this is only their place in the help. */
import type { Command } from '../command-line/command.ts';
import { misused } from '../output/complain.ts';

const tools = {
  etcdctl: { summary: "Use this folder's cluster with etcd's own tool", example: 'clusterctl etcdctl put foo bar' },
  etcdutl: {
    summary: "Work on the files of stopped members with etcd's own tool",
    example: 'clusterctl etcdutl snapshot status backup.db',
  },
};

export function etcdTool(name: keyof typeof tools): { readonly command: Command } {
  const run = () => misused(`${name} must be the first argument: clusterctl ${name} …`);
  return { command: { ...tools[name], usage: 'WORD…', flags: {}, run } };
}
