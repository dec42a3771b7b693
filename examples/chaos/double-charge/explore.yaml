# yaml-language-server: $schema=../chaos.schema.json
# `clusterctl chaos explore explore.yaml` fails each call of the action in turn. APP=fixed runs the shop without the bug.
cluster: { procfile: Procfile }
actions:
  order:
    http: POST http://localhost:$CLUSTERCTL_PORT_WEB/orders/$CLUSTERCTL_ACTION_ID
    settleWithin: 2s
expect:
  http: http://localhost:$CLUSTERCTL_PORT_PAYMENTS/audit?order=$CLUSTERCTL_ACTION_ID&outcome=$CLUSTERCTL_ACTION_OUTCOME
  contains: correct
explore: { only: [call] }
