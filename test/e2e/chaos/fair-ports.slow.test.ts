import { expect, it } from 'vitest';
import { scenarioFolder } from '../../support/chaos/scenario-folder.ts';

it('a fair probe on a named port is excused while its instance is killed', async (context) => {
  const files = {
    Procfile: `node: exec node -e "require('net').createServer().listen(process.env.PORT_PEER)"\n`,
    'clusterctl.yaml': 'processes: { node: { replicas: 3, ports: [peer], ready: { port: $PORT_PEER } } }',
  };
  const scenario = `fair: true
settle: 100ms
probes: { peer: { tcp: "localhost:$CLUSTERCTL_PORT_NODE_2_PEER", outage: < 2s } }
steps: [{ fault: kill node.2, for: 3s }, { wait: recovered }]`;
  expect(await scenarioFolder(context, files, scenario).run()).toMatch(/exit 0$/);
});
