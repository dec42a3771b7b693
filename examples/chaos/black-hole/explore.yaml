# yaml-language-server: $schema=../chaos.schema.json
# How the application starts, and what must hold. `clusterctl chaos explore explore.yaml` finds the fault.
setup: [{ etcdctl: put greeting hello }]
run:
  command: python3 -u ${APP:-buggy}.py # APP=fixed runs the twin without the bug
  ready: http://localhost:$PORT/
load: false
probes:
  page: { http: "http://localhost:$PORT/", outage: < 5s }
