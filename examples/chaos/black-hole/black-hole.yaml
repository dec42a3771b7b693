# yaml-language-server: $schema=../chaos.schema.json
# What it teaches: a network that loses everything reports no error. Only a time limit makes a client turn to another member.
setup: [{ etcdctl: put greeting hello }]
run:
  command: python3 -u ${APP:-buggy}.py # APP=fixed runs the twin without the bug
  ready: http://localhost:$PORT/
load: false
probes:
  page: { http: "http://localhost:$PORT/", outage: < 5s }
steps:
  - { fault: "partition --link app=used-by:app", for: 7s } # the two other members would answer
