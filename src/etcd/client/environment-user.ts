/** The user as whom a run asks its own etcds, if they have authentication. */
import type { User } from './login.ts';

/** Returns the user that the variables of etcdctl name, or null. The cluster may have authentication off, so the user logs in only if asked. */
export function environmentUser(env: NodeJS.ProcessEnv = process.env): User | null {
  const { ETCDCTL_USER: named = '', ETCDCTL_PASSWORD: password = '' } = env;
  if (named === '') return null;
  const [, name = named, itsPassword = password] = (password === '' && /^(.*?):(.*)$/s.exec(named)) || [];
  return { name, password: itsPassword, onlyIfAsked: true };
}
