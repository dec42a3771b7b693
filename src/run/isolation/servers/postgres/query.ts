/** Sends a query to development's PostgreSQL with its own psql, which also works within a container. */
import { escapeLiteral } from 'pg';
import type * as z from 'zod';
import { err, ok, type Result } from '../../../../base/result.ts';
import { plainText } from '../../../../base/text/plain-text.ts';
import { tryOr } from '../../../../base/try-or.ts';
import { finished } from '../place.ts';
import { serviceRemedy } from '../service-remedy.ts';
import type { Reader } from './access.ts';

/** `sql` returns one value in JSON. The error is a reason with its remedy. */
export async function query<T>(
  reader: Reader,
  database: string,
  sql: string,
  schema: z.ZodType<T>,
): Promise<Result<T, string>> {
  const output = await finished(
    reader.read(['psql', '--no-password', '-XAtc', sql], database, ['client_encoding=UTF8']),
  );
  const parsed = output.ok ? schema.safeParse(tryOr((): unknown => JSON.parse(output.value), null)) : null;
  if (parsed?.success) return ok(parsed.data);
  const reason = output.ok ? 'unexpected response' : output.error;
  return err(`cannot read the database ${plainText(database)} (${reason}): ${loginRemedy('can')}`);
}

/** `ability` begins with a verb. */
export function loginRemedy(ability: string): string {
  return serviceRemedy(`a role that ${ability}`);
}

export function textArray(texts: readonly string[]): string {
  return `array[${texts.map(escapeLiteral).join(', ')}]::text[]`;
}
