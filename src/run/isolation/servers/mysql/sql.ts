/** Writes names and values as SQL, for a session whose sql_mode lacks NO_BACKSLASH_ESCAPES. Pure. */

export const systemDatabases = ['mysql', 'sys', 'information_schema', 'performance_schema'];

const escapes: Readonly<Record<string, string>> = { '\\': '\\\\', "'": "''", '\0': '\\0', '\r': '\\r', '\n': '\\n' };

/** Joins the parts of a qualified name. */
export function identifier(...names: readonly string[]): string {
  return names.map((name) => `\`${name.replaceAll('`', '``')}\``).join('.');
}

export function literal(text: string): string {
  return `'${text.replace(/[\\'\0\r\n]/g, (found) => escapes[found] ?? found)}'`;
}

/** For the right side of IN. */
export function listOf(texts: readonly string[]): string {
  return `(${texts.map(literal).join() || 'NULL'})`;
}

/** `name` is `USER@HOST`. A role of MariaDB has no host. */
export function account(name: string): string {
  const [user = '', host = ''] = name.split(/@(?=[^@]*$)/);
  return host === '' ? identifier(user) : `${identifier(user)}@${identifier(host)}`;
}
