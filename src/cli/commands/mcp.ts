/** `clusterctl mcp` serves the Model Context Protocol on standard input and output, so that a coding agent can see and steer a run. */
import { defineCommand } from '../command-line/command.ts';
import { switchFlag, type Values } from '../command-line/flags.ts';
import { targetFlags } from '../command-line/shared-flags.ts';
import { exitCode } from '../exit-codes.ts';
import { misused } from '../output/complain.ts';

export const command = defineCommand({
  summary: 'Serve coding agents, on standard input and output',
  example: 'clusterctl mcp --read-only',
  flags: { ...targetFlags, 'read-only': switchFlag('Offer only the tools that change nothing') },
  async run({ words: [word], flags }) {
    if (word !== undefined) return misused(`unexpected argument ${word}: mcp takes only flags`);
    const { serve } = await import('../mcp/server.ts');
    serve({ isReadOnly: flags['read-only'], target: targetWords(flags) });
    return exitCode.ok;
  },
});

/** Returns the flags with which other commands in the working folder mean the same run. */
function targetWords(flags: Values<typeof targetFlags>): string[] {
  const tcp = flags['control-tcp'];
  const named = (['procfile', 'members', 'state-dir', 'rpc-port', 'control-token-file'] as const).flatMap((name) =>
    flags[name] === null ? [] : [`--${name}=${flags[name]}`],
  );
  return tcp === null ? named : [...named, `--control-tcp=${tcp.host}:${tcp.port}`];
}
