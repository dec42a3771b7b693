/** Keeps the dumps of this process until it exits, and passes them on to the trials of a search. */
import * as z from 'zod';
import { tryOr } from '../../base/try-or.ts';
import { postgresTemplate } from './postgres-dump.ts';
import type { ServerTemplate } from './server-process.ts';

/** What a child process needs to use the dumps of this one. */
export interface DumpHandover {
  readonly env: Readonly<Record<string, string>>;
  /** For the child's `stdio`, after the three standard streams. */
  readonly descriptors: readonly number[];
}

const variable = 'CLUSTERCTL_DUMPS';
const firstDescriptor = 3;

const handoverSchema = z.object({
  parentId: z.number(),
  dumps: z.array(
    z.object({
      key: z.string(),
      bytes: z.number(),
      place: z.discriminatedUnion('type', [
        z.object({
          type: z.literal('installation'),
          programs: z.string(),
          owner: z.object({ uid: z.number(), gid: z.number() }).nullable(),
        }),
        z.object({ type: z.literal('image'), image: z.string(), user: z.string() }),
      ]),
    }),
  ),
});

/** The templates of PostgreSQL servers, by a key that says what was copied. It has no password. */
export const dumps: Map<string, ServerTemplate> = inheritedDumps();

export function dumpHandover(): DumpHandover {
  const all = [...dumps].flatMap(([key, { place, input }]) =>
    typeof input === 'string' ? [] : { key, place, ...input },
  );
  return {
    env: all.length === 0 ? {} : { [variable]: JSON.stringify({ parentId: process.pid, dumps: all }) },
    descriptors: all.map(({ descriptor }) => descriptor),
  };
}

function inheritedDumps(): Map<string, ServerTemplate> {
  const { data } = handoverSchema.safeParse(tryOr((): unknown => JSON.parse(process.env[variable] ?? ''), null));
  // The processes of a trial inherit the variable, but not the descriptors.
  const inherited = data?.parentId === process.ppid ? data.dumps : [];
  return new Map(
    inherited.map(({ key, place, bytes }, at) => [
      key,
      postgresTemplate(place, { descriptor: firstDescriptor + at, bytes }),
    ]),
  );
}
