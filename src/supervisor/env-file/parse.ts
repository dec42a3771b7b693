/**
 * Parses `.env` files by the rules of goreman, foreman, overmind or Docker Compose. The first three tools silently drop
 * invalid lines (goreman drops the whole file). These parsers report each line with its position. Pure.
 */
import { unreachable } from '../../base/assert.ts';
import { ComposeParser } from './compose.ts';
import { DefaultValues } from './default-values.ts';
import { parseForeman } from './foreman.ts';
import { GoremanParser } from './goreman.ts';
import type { EnvFile, Surroundings } from './model.ts';
import { OvermindValues } from './overmind-values.ts';
import type { EnvRules } from './rules.ts';
import { isOurs } from './template.ts';

/** Parses an env file. By default, no variable is set around the file. Never throws. */
export function parseEnvFile(file: string, text: string, rules: EnvRules, given: Partial<Surroundings> = {}): EnvFile {
  const around: Surroundings = { environment: {}, earlier: [], overridden: {}, isDeferred: isOurs, ...given };
  const body = text.startsWith('\ufeff') ? text.slice(1) : text;
  const lines = body.replaceAll('\r\n', '\n');
  switch (rules) {
    case 'goreman':
      return new GoremanParser(file, lines, around, new DefaultValues(around)).parse();
    case 'overmind':
      return new GoremanParser(file, lines, around, new OvermindValues(around)).parse();
    case 'foreman':
      return parseForeman(file, lines, around.isDeferred);
    case 'compose':
      // Compose keeps a carriage return between quotes.
      return new ComposeParser(file, body, around).parse();
    default:
      return unreachable(rules);
  }
}
