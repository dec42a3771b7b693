# The build runs this scenario, and keeps the code that V8 has compiled for it.
cluster: { procfile: Procfile }
load:
  workload: register
  keys: 1
  http:
    read: GET http://127.0.0.1:$NODE_PORT/$KEY
    write: { request: "PUT http://127.0.0.1:$NODE_PORT/$KEY", body: $VALUE }
settle: 0s
steps: [{ fault: pause store, for: 100ms }]
