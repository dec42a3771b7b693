# A NATS server with JetStream. Its monitor listens at PORT, clients connect at PORT_CLIENT, and other servers at PORT_ROUTE.
name=${PS%.*}
routes=
for port in "$CLUSTERCTL_PORT_N1_ROUTE" "$CLUSTERCTL_PORT_N2_ROUTE" "$CLUSTERCTL_PORT_N3_ROUTE"; do
  routes=${routes:+$routes,}nats://127.0.0.1:$port
done
PATH=$PATH:/usr/sbin # where Debian has it
exec nats-server --name "$name" --addr 127.0.0.1 --http_port "$PORT" --port "$PORT_CLIENT" \
  --cluster_name demo --cluster "nats://127.0.0.1:$PORT_ROUTE" --routes "$routes" \
  --jetstream --store_dir "${CLUSTERCTL_STATE_DIR:?}/$name"
