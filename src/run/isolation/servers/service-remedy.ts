/** Says how to give a private server another login. `login` is a noun with its article. */
export function serviceRemedy(login: string): string {
  return `give its service the user and password of ${login}, as with services: { db: { env: DATABASE_URL, user: $DB_USER, password: $DB_PASSWORD } } in clusterctl.yaml (if no variable has its address, write address: HOST:PORT in place of env)`;
}
