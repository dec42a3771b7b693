# yaml-language-server: $schema=../chaos.schema.json
# A retry charges twice when the response to the first attempt is lost. APP=fixed runs the shop without the bug.
cluster: { procfile: Procfile }
actions:
  order:
    http: POST http://localhost:$CLUSTERCTL_PORT_WEB/orders/$CLUSTERCTL_ACTION_ID
    settleWithin: 2s
expect:
  http: http://localhost:$CLUSTERCTL_PORT_PAYMENTS/audit?order=$CLUSTERCTL_ACTION_ID&outcome=$CLUSTERCTL_ACTION_OUTCOME
  contains: correct
steps:
  - action: order
    under: call --link 'web>payments' --match /charges --lose-response
