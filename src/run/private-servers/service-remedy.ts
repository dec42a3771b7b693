/** Says how to give a private server another login. `login` is a noun with its article. */
export function serviceRemedy(login: string): string {
  return `declare it as a service in clusterctl.yaml, with the user and password of ${login}`;
}
