# yaml-language-server: $schema=../chaos.schema.json
# How the application starts, and what must hold. `clusterctl chaos explore explore.yaml` finds the fault.
setup: [{ etcdctl: put colour red }]
run:
  command: node ${APP:-buggy}.mjs # APP=fixed runs the twin without the bug
  ready: http://localhost:$PORT/
load: false
probes:
  fresh: { exec: node fresh.mjs, interval: 1s, outage: < 10s }
