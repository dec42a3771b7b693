# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: nobody tells a client that is cut off that it has lost its lock. It has to watch its own clock.
cluster: { members: 3, procfile: Procfile } # APP=fixed runs the twin without the bug
load: false
probes:
  one-holder: { never: two holders, in: printer }
steps:
  - fault: partition --link alice=etcd # Alice still reaches the printer
    expect: { http: { "http://localhost:$CLUSTERCTL_PORT_PRINTER/bob": 200 } } # her lease ends, and Bob takes over
  - { wait: 1s } # time for ten pages of Alice
