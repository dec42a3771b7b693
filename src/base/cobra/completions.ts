/**
 * How a program answers a shell's `__complete WORDS… WORD`, as in cobra. Each line is what WORD may become, with a description after a tab.
 * If WORD begins with `--flag=`, the lines have only the value. The last line tells the shell what else to do.
 */

/** cobra's ShellCompDirective. After `words` the shell offers nothing else, and after `open` it also adds no blank. */
const directiveCodes = { files: 0, words: 4, open: 6, folders: 16 } as const;

export interface Completions {
  readonly lines: readonly string[];
  readonly directive: keyof typeof directiveCodes;
}

export function completionsText({ lines, directive }: Completions): string {
  return `${[...lines, `:${directiveCodes[directive]}`].join('\n')}\n`;
}
