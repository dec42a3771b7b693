/** `clusterctl config schema` prints what `clusterctl.yaml` may contain, for editors. */
import { defineCommand } from '../command-line/command.ts';
import { outputFlags } from '../command-line/shared-flags.ts';
import { oneOf } from '../completion/wanted.ts';
import { misused } from '../output/complain.ts';
import { print } from '../output/output.ts';

export const command = defineCommand({
  summary: 'Print the JSON schema of clusterctl.yaml',
  usage: 'schema',
  example: 'clusterctl config schema > clusterctl.schema.json',
  operands: [oneOf('schema')],
  flags: outputFlags,
  async run({ words, flags }) {
    if (words.join(' ') !== 'schema') return misused('config needs a subcommand: clusterctl config schema');
    const { configJsonSchema } = await import('../../supervisor/config/parse.ts');
    // The schema is JSON anyway, and people read it too. Only `ndjson` asks for a single line.
    return print(`${JSON.stringify(configJsonSchema(), null, flags.output === 'ndjson' ? 0 : 2)}\n`);
  },
});
