/** The schema of one service in `clusterctl.yaml`. */
import * as z from 'zod';
import { wholeNumber, words } from '../config/value-schemas.ts';
import { parseConnectionString } from './connection-string.ts';
import type { ServiceSetting } from './service.ts';

const serviceError = 'expected an address such as localhost:6379, or its variable, as in { env: DATABASE_URL }';

const port = wholeNumber(65_535, 'expected a port from 1 to 65535');
const address = z.string({ error: serviceError }).superRefine((text, context) => {
  const parsed = parseConnectionString(text);
  if (!parsed.ok)
    context.addIssue({ code: 'custom', message: /^\$?\{?\w*\}?$/.test(text) ? serviceError : parsed.error });
});

const variableError = 'expected the name of a variable, such as DATABASE_URL, or a list of names';
const variable = z.string({ error: variableError }).regex(/^[A-Za-z_]\w*$/, { error: variableError });
const fileError = 'expected a file, or a list of files';
const file = words('Relative to this file', fileError);

const databasesError = 'expected a list of databases, as in [shop]';

function login(key: string): z.ZodOptional<z.ZodString> {
  return z.string({ error: `expected a ${key} in quotes, or a variable such as $DB_${key.toUpperCase()}` }).optional();
}

const keys = {
  address: z.union([address, port], { error: serviceError }).optional().describe('Where it listens'),
  env: z
    .union([variable, z.array(variable).min(1, { error: variableError })], { error: variableError })
    .optional()
    .describe('The variables in which processes find its address'),
  envFile: z
    .union([file, z.array(file)], { error: fileError })
    .optional()
    .describe('Env files that the application loads itself; the first that has the variable wins'),
  user: login('user').describe('The user as which a test reads it; `$NAME` takes a variable'),
  password: login('password').describe('The password of that user; `$NAME` takes a variable'),
  databases: z
    .array(z.string({ error: databasesError }).min(1, { error: databasesError }), { error: databasesError })
    .optional()
    .describe('The databases of PostgreSQL that a test gets a copy of'),
  shareData: z
    .boolean({ error: 'expected true or false' })
    .optional()
    .describe('Tests use this server itself, and change its data'),
};
export const serviceKeys = Object.keys(keys);

export const serviceSchema = z.union(
  [
    address,
    port,
    z.strictObject(keys).refine((service) => (service.address ?? service.env) !== undefined, { error: serviceError }),
  ],
  { error: serviceError },
);

export function toService(name: string, raw: z.output<typeof serviceSchema>): ServiceSetting {
  const { address, env = [], envFile = [], ...data } = typeof raw === 'object' ? raw : { address: raw };
  return { ...data, name, address: address?.toString() ?? null, env: [env].flat(), envFiles: [envFile].flat() };
}
