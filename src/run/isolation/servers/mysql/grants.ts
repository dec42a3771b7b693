/** Reads the results of SHOW GRANTS. Pure. */

export interface Grant {
  readonly rights: readonly string[];
  /** Null for all databases. Without `object`, it is a pattern as for LIKE. */
  readonly database: string | null;
  /** A table or a routine. */
  readonly object: string | null;
  readonly isRoutine: boolean;
}

const name = '(?:\\*|`((?:[^`]|``)*)`)';
const grantPattern = new RegExp(`^(?:GRANT|REVOKE) (.*?) ON ([A-Z ]*)${name}\\.${name} (?:TO|FROM) `, 's');

/** Returns null for the grant of a role or a proxy. */
export function parseGrant(statement: string): Grant | null {
  const [, rights, type, database, object] = grantPattern.exec(statement) ?? [];
  if (rights === undefined) return null;
  const unquoted = (text: string | undefined): string | null => text?.replaceAll('``', '`') ?? null;
  return {
    rights: rights.split(/, ?/),
    database: unquoted(database),
    object: unquoted(object),
    isRoutine: type !== '',
  };
}

/** Returns the rights on a whole database, or with null on all databases. */
export function rightsOn(statements: readonly string[], database: string | null): Pick<ReadonlySet<string>, 'has'> {
  const rightsOf = (verb: string): readonly string[] =>
    statements.flatMap((statement) => {
      const grant = statement.startsWith(verb) ? parseGrant(statement) : null;
      const applies =
        grant?.object === null && (grant.database === null || (database !== null && matches(grant.database, database)));
      return applies ? grant.rights : [];
    });
  const [granted, revoked] = [rightsOf('GRANT'), rightsOf('REVOKE')];
  return {
    has: (right) => (granted.includes(right) || granted.includes('ALL PRIVILEGES')) && !revoked.includes(right),
  };
}

function matches(pattern: string, text: string): boolean {
  const source = pattern.replace(/\\?./gs, (part) =>
    part === '%' ? '.*' : part === '_' ? '.' : RegExp.escape(part.slice(-1)),
  );
  return new RegExp(`^${source}$`, 's').test(text);
}
