/** The command `completion` of etcd's tools. */
import type { Command } from '../../../base/cobra/command.ts';
import { type Action, command } from './program.ts';

export const shells = ['bash', 'zsh', 'fish', 'powershell'] as const;

export function completionCommand(program: string): Command<Action> {
  return command({
    use: `completion [${shells.join('|')}]`,
    hidesFlags: true,
    summary: 'Prints a script that makes a shell complete',
    description: [
      'Put one of these lines into the file that the shell reads when it starts:',
      '',
      `bash: eval "$(${program} completion bash)"`,
      `zsh: source <(${program} completion zsh), after compinit`,
      `fish: ${program} completion fish | source`,
      `powershell: ${program} completion powershell | Out-String | Invoke-Expression`,
    ].join('\n'),
    arguments: { count: 1, words: shells },
    action: async ({ parsed, host }) => {
      const { completionScript } = await import('../../../base/cobra/completion-scripts.ts');
      host.print(completionScript(parsed.args[0] ?? '', program));
    },
  });
}
