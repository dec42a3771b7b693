/** Finds where a workload refers to a node or a variable that its run will not have. Pure. */

import type { Complaint } from '../../base/files/checked-yaml.ts';
import { referencedVariables } from '../../base/shell/expand.ts';
import { declaredClusters, type Participant, selectorsOf } from '../../supervisor/participant.ts';
import { type HttpTemplate, keyVariable, templateSyntax, type WorkloadPlan } from '../load/workloads/plan.ts';

export function* workloadReferences(
  { nodes, client }: WorkloadPlan,
  participants: readonly Participant[],
  variables: readonly string[],
): Generator<Complaint> {
  const known = [...new Set(participants.filter(({ process }) => process !== undefined).flatMap(selectorsOf))];
  const hint = `there are ${known.join(', ')}`;
  if (nodes === null && declaredClusters(participants).length !== 1)
    yield { path: ['load'], target: 'key', message: 'load: add nodes, to say which processes the clients use', hint };
  for (const name of nodes?.filter((node) => !known.includes(node)) ?? [])
    yield { path: ['load', 'nodes'], target: 'value', message: `there is no cluster or process ${name}`, hint };
  for (const [type, template] of client.type === 'http' ? client.requests : []) {
    const given = [
      ...['NODE', 'NODE_HOST', 'NODE_PORT', 'KEY'],
      ...(type === 'read' || type === 'dequeue' ? [] : ['VALUE']),
      ...(type === 'cas' ? ['EXPECTED'] : []),
      ...(type === 'release' ? ['TOKEN'] : []),
      ...variables,
    ];
    const isNamedPort = (name: string) =>
      name.startsWith('NODE_PORT_') && variables.some((variable) => variable.endsWith(name.slice('NODE_PORT'.length)));
    for (const name of variablesOf(template).filter((variable) => !given.includes(variable) && !isNamedPort(variable)))
      yield {
        path: ['load', 'http', type],
        target: 'key',
        message: `$${name} has no value in ${type}`,
        hint: `there are ${given.map((variable) => `$${variable}`).join(', ')}; $$ is a dollar sign`,
      };
  }
}

/** Returns the names of the variables in a request. */
export function variablesOf({ url, body, headers, path }: HttpTemplate): readonly string[] {
  return [
    ...new Set(
      referencedVariables(
        [url, body, ...(path?.match(keyVariable) ?? []), ...Object.values(headers)].join('\n'),
        templateSyntax,
      ),
    ),
  ];
}
