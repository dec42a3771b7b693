# yaml-language-server: $schema=../chaos.schema.json
# How the application starts, and what must hold. `clusterctl chaos explore explore.yaml` finds the fault.
cluster: { members: 1 }
setup: [{ etcdctl: put balance 100 }]
run:
  command: node ${APP:-buggy}.mjs # APP=fixed runs the twin without the bug
  ready: http://localhost:$PORT/
load: false
probes:
  deposit: { exec: node customer.mjs }
