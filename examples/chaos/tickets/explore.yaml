# yaml-language-server: $schema=../chaos.schema.json
# `clusterctl chaos explore explore.yaml` overlaps two purchases. APP=fixed fences the write.
cluster: { procfile: Procfile, members: 1 }
load: false
actions:
  buy:
    http: POST http://localhost:$CLUSTERCTL_PORT_WEB/$CLUSTERCTL_ACTION_ID
explore: { only: [race] }
