/**
 * Parses `.env` files by the rules of goreman, foreman, overmind or Docker Compose. The first three tools silently drop
 * invalid lines (goreman drops the whole file). These parsers report each line with its position. Pure.
 */
import { unreachable } from '../../base/assert.ts';
import type { EnvironmentVariables } from '../../base/environment-variables.ts';
import { ComposeParser } from './compose.ts';
import { parseForeman } from './foreman.ts';
import { GoremanParser } from './goreman.ts';
import type { EnvFile, Surroundings } from './model.ts';
import type { EnvRules } from './rules.ts';
import { isOurs } from './template.ts';

/** Parses an env file. By default, no variable is set around the file. Never throws. */
export function parseEnvFile(file: string, text: string, rules: EnvRules, given: Partial<Surroundings> = {}): EnvFile {
  const around: Surroundings = { environment: {}, earlier: [], overridden: {}, isDeferred: isOurs, ...given };
  const body = text.startsWith('\ufeff') ? text.slice(1) : text;
  const lines = body.replaceAll('\r\n', '\n');
  switch (rules) {
    case 'goreman':
      return new GoremanParser(file, lines, null, around.isDeferred).parse();
    case 'overmind':
      return new GoremanParser(file, lines, overmindVariables(around), around.isDeferred).parse();
    case 'foreman':
      return parseForeman(file, lines, around.isDeferred);
    case 'compose':
      // Compose keeps a carriage return between quotes.
      return new ComposeParser(file, body, around).parse();
    default:
      return unreachable(rules);
  }
}

/** Returns the variables that overmind has after it has read the `earlier` files. */
export function overmindVariables({
  environment,
  earlier,
}: Pick<Surroundings, 'environment' | 'earlier'>): EnvironmentVariables {
  const assigned = earlier.flatMap(({ assignments }) => assignments.map(({ key, value }) => [key, value]));
  return { ...environment, ...Object.fromEntries(assigned) };
}
