/** Turns help texts into sections of Markdown. */

export function helpSection(name: string, help: string): string {
  return `## ${name}\n\`\`\`text\n${help.trimEnd()}\n\`\`\``;
}

/** Returns a section for each command. A group of flags that an earlier command has in the same form becomes a link to that command. */
export function commandSections(helps: readonly (readonly [name: string, help: string])[]): readonly string[] {
  const firstCommandWith = new Map<string, string>();
  return helps.map(([name, help]) => {
    const own: string[] = [];
    const titlesByCommand = new Map<string, readonly string[]>();
    for (const group of help.trimEnd().split('\n\n')) {
      const title = group.slice(0, group.indexOf(':'));
      const first = firstCommandWith.get(group);
      if (first === undefined || title === 'Flags') {
        firstCommandWith.set(group, name);
        own.push(group);
      } else titlesByCommand.set(first, [...(titlesByCommand.get(first) ?? []), `*${title}*`]);
    }
    const links = [...titlesByCommand].map(
      ([first, titles]) => `${titles.join(', ')} of [${first}](#${first.replaceAll(' ', '-')})`,
    );
    return helpSection(name, own.join('\n\n')) + (links.length === 0 ? '' : `\nMore flags: ${links.join('; ')}.`);
  });
}
