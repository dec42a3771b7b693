# yaml-language-server: $schema=../chaos.schema.json
# How the application starts, and what must hold. `clusterctl chaos explore explore.yaml` finds the fault.
cluster: { members: 3, procfile: Procfile } # APP=fixed runs the twin without the bug
load: false
probes:
  one-holder: { never: two holders, in: printer }
