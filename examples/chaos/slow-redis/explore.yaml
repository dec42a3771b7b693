# yaml-language-server: $schema=../chaos.schema.json
# How the application starts, and what must hold. `clusterctl chaos explore explore.yaml` finds the fault.
cluster: { procfile: Procfile } # APP=fixed runs the twin without the bug
probes:
  page: { http: "http://localhost:$CLUSTERCTL_PORT_WEB/", latency: < 1s, timeout: 5s }
