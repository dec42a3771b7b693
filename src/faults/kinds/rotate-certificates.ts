/**
 * Replaces the authority and all certificates of a run with TLS, as an operator does without downtime. The files keep their names. A client
 * that has read them only once is refused afterwards, and does not trust the members any more.
 *
 * etcd reads its certificate again for each connection, but the authorities only when it starts. So the members restart twice. After each
 * step the files fit together, also for the next run if this one is killed.
 */
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { err, ok } from '../../base/result.ts';
import { defineEtcdFault } from '../kind.ts';
import { isAwake } from '../live-state.ts';
import { type FaultTools, type FileText, type Outcome, processCalled, success } from '../tools.ts';

export const rotateCertificates = defineEtcdFault<{ readonly type: 'rotate-certificates' }>({
  type: 'rotate-certificates',
  usage: 'rotate-certificates',
  summary: 'Replace the CA and all certificates',
  fields: {},
  parse: ({ operands }) => (operands.length === 0 ? ok({ type: 'rotate-certificates' }) : err('it takes no names')),
  format: () => [],
  harm: () => 'stops-in-turn',
  requires: ['generated', 'tls'],
  plan(command, resolver) {
    const members = resolver.members();
    if (members.length === 0) return err('no process is an etcd');
    const absent = members.find((member) => !isAwake(member));
    if (absent !== undefined) return err(`${absent.name} does not run, but each member has to restart: heal it first`);
    const text = 'the authority and all certificates are replaced, and the old ones are refused';
    return ok({ command, text, targets: members.map(({ name }) => name) });
  },
  causesExits: true,
  isExclusive: true,
  steps: ({ targets }, tools) => ({ begin: () => rotate(targets, tools) }),
});

async function rotate(names: readonly string[], tools: FaultTools): Promise<Outcome> {
  const fresh = tools.newCertificates();
  const isOurs = (name: string) => fresh?.issued.some(({ path }) => path === processCalled(name, tools).endpoint?.cert);
  const other = names.find((name) => isOurs(name) !== true);
  if (fresh === null || other !== undefined)
    return err(`${other} has no certificate that clusterctl has made: start a generated cluster with tls`);
  const { authority, issued } = fresh;
  replaceFiles([{ ...authority, text: readFileSync(authority.path, 'utf8') + authority.text }]);
  const trusting = await tools.processes.rollingRestart(names);
  if (!trusting.ok) return err(`${trusting.error}: the old certificates stay`);
  replaceFiles([...issued, authority]);
  const refusing = await tools.processes.rollingRestart(names);
  return refusing.ok
    ? success
    : err(`${refusing.error}: the files are new, but some members still accept the old ones`);
}

/** A reader sees each file whole, and a key and its certificate change at almost the same moment. */
function replaceFiles(files: readonly FileText[]): void {
  for (const { path, text, isSecret } of files) writeFileSync(`${path}.new`, text, isSecret ? { mode: 0o600 } : {});
  for (const { path } of files) renameSync(`${path}.new`, path);
}
