/** Finds the variables of clusterctl that a process mentions although the variables have no value, which usually means a misspelt name. */
import type { EnvironmentVariables } from '../../base/shell/environment-variables.ts';
import { suggest } from '../../base/text/suggest.ts';
import { isOurs, mentionedIn, neededBy, type Templates } from '../../supervisor/env-file/template.ts';
import { tagVariable } from '../../supervisor/process/scan.ts';

/** An instance gets these variables only when it starts, and CLUSTERCTL_HISTORY only in a scenario. */
const givenAtStart = [tagVariable, 'CLUSTERCTL_HISTORY'];

/** Returns a sentence for each unset variable. `line` is what the shell runs, and `env` is the whole environment of the process. */
export function unsetVariables(line: string, templates: Templates, env: EnvironmentVariables): readonly string[] {
  const mentions = [
    ...readByShell(line).map((name) => ({ name, place: 'the command' })),
    ...Object.entries(templates).flatMap(([place, template]) =>
      neededBy(template, env).map((name) => ({ name, place })),
    ),
  ];
  const sentences = mentions
    .filter(({ name }) => isOurs(name) && env[name] === undefined && !givenAtStart.includes(name))
    .map(({ name, place }) => {
      const near = suggest(name, Object.keys(env).filter(isOurs));
      return `$${name} in ${place} has no value${near === null ? '' : `: did you mean $${near}?`}`;
    });
  return [...new Set(sentences)];
}

/** Returns the variables that the shell takes from its environment: not the variables in single quotes or comments, or that the line sets. */
function readByShell(line: string): readonly string[] {
  const assigned = assignedBy(line);
  return mentionedIn(expandedPart(line)).filter((name) => !assigned.has(name));
}

/** Returns the variables that a shell line sets, unless the line builds on the variables' own values. */
export function assignedBy(line: string): ReadonlySet<string> {
  return new Set(expandedPart(line).match(/(?<![^\s;&|(])(\w+)(?==(?!"?\$\{?\1\b))/g));
}

function expandedPart(line: string): string {
  return line.replace(/\\.|'[^']*'|\s#.*|("(?:\\.|[^"\\])*"?)/g, (_, doubleQuoted = ' ') => doubleQuoted);
}
