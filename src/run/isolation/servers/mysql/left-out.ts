/**
 * Finds the statements of a test that need a database which its private MySQL lacks. They are read from the server's general log, because
 * clients use TLS, and no catalog records that a database has been listed. Pure.
 */
import { plainText } from '../../../../base/text/plain-text.ts';
import type { LeftOutDatabase } from '../kind.ts';

export const generalLog = 'general.log';

const beforeObject = String.raw`\b(?:from|join|into|update|tables?|exists|view|call|on|references|truncate|like|describe)\s+`;
const beforeDatabase = String.raw`\b(?:use|database|schema|(?:database|schema)\s+if\s+(?:not\s+)?exists|(?:tables|status|triggers|events)\s+(?:from|in))\s+`;
const showDatabases = /\bshow\s+(?:databases|schemas)\b(?:\s+like\s+(['"])(.*?)\1)?/gi;
/** A query of the catalog that names its schema, as those of migration tools do, lists no other. */
const catalogQuery = /\binformation_schema`?\s*\.\s*`?(?:schemata|tables)\b((?:(?!\n[^\n]*\t *\d+ [A-Z]).)*)/gis;
const namesSchema = /(?:schema|schema_name)`?\)?\s*(?:=|<=>|in\b)/i;

/** Returns the reason with its remedy if the lines of the log use or list one of the databases, and otherwise null. */
export function leftOutRefusal(log: string, databases: readonly LeftOutDatabase[]): string | null {
  const listsAll = [...log.matchAll(catalogQuery)].some(([, rest = '']) => !namesSchema.test(rest));
  const patterns = [...log.matchAll(showDatabases)].map(([, , pattern = '%']) => likeExpression(pattern));
  for (const { name, reason } of databases) {
    const isListed = listsAll || patterns.some((pattern) => pattern.test(name));
    const verb = patternOfUse(name).test(log) ? 'uses' : isListed ? 'lists' : null;
    if (verb !== null)
      return `the test ${verb} the database ${plainText(name)}, which is not copied (${reason}). To test without it, list the project's databases under databases of its service`;
  }
  return null;
}

function patternOfUse(name: string): RegExp {
  const bare = RegExp.escape(name);
  const quoted = `(?:\`${bare}\`|"${bare}"|${bare}(?![\\w$]))`;
  const forms = [
    String.raw`(?:\d Init DB\t|\d Connect\t\S+ on )${bare}(?: using|$)`,
    `${beforeDatabase}${quoted}`,
    String.raw`${beforeObject}${quoted}\s*\.`,
    String.raw`(?:schema|schema_name)\W{0,2}(?:=|in)[\s(]*'${bare}'`,
  ];
  return new RegExp(forms.join('|'), 'im');
}

function likeExpression(pattern: string): RegExp {
  const wildcards: Readonly<Record<string, string>> = { '%': '.*', _: '.' };
  const parts = pattern.replace(/%+/g, '%').match(/\\*./gs) ?? [];
  return new RegExp(`^${parts.map((part) => wildcards[part] ?? RegExp.escape(part.slice(-1))).join('')}$`, 'is');
}
