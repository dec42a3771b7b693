/** Reads the components of development's MySQL, and chooses those that a private server gets. Only reads. */
import type { MysqlAccess } from './access.ts';
import { literal } from './sql.ts';

/** These add functions or rules. Others may listen, connect, or write outside the data folder, as keyrings and log sinks do. */
const harmless = ['classic_hashing', 'query_attributes', 'uuid_vx_udf', 'percona_udf', 'validate_password'];
/** It would reject the passwords with which the load creates accounts. */
const ofPasswords = 'validate_password';

export interface Components {
  /** Views and triggers may call their functions. */
  readonly beforeData: readonly string[];
  readonly afterData: readonly string[];
  /** The server's flags for their settings. */
  readonly flags: readonly string[];
  readonly lacking: readonly string[];
}

export async function readComponents(access: MysqlAccess): Promise<Components> {
  const names = access.isMariadb ? [] : await installedComponents(access);
  const copied = names.filter((name) => harmless.includes(name));
  const install = (name: string): string => `INSTALL COMPONENT ${literal(`file://component_${name}`)}`;
  return {
    beforeData: copied.filter((name) => name !== ofPasswords).map(install),
    afterData: copied.filter((name) => name === ofPasswords).map(install),
    flags: [...access.settings].flatMap(([name, value]) =>
      copied.includes(name.split('.')[0] ?? '') && !name.endsWith('_file') ? `--loose-${name}=${value}` : [],
    ),
    lacking: names.filter((name) => !copied.includes(name)),
  };
}

async function installedComponents({ ofProject, settings }: MysqlAccess): Promise<readonly string[]> {
  for (const session of ofProject) {
    const urns = await session.column('SELECT component_urn FROM mysql.component').catch(() => null);
    if (urns !== null) return urns.map((urn) => urn.replace(/^file:\/\/(?:component_)?/, ''));
  }
  // A login that may not read the table still sees the effects. Since 9.6, MD5() exists only with its component.
  const [major = 0, minor = 0] = (settings.get('version') ?? '').split('.').map(Number);
  const needsHashing = major > 9 || (major === 9 && minor >= 6);
  const hasHashing = needsHashing && (await ofProject[0].column("SELECT md5('')").catch(() => null)) !== null;
  const withSettings = settings.keys().flatMap((name) => (name.includes('.') ? name.split('.', 1) : []));
  return [...(hasHashing ? ['classic_hashing'] : []), ...new Set(withSettings)];
}
