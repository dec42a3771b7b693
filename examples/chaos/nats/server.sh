# A NATS server with JetStream. Its monitor listens at PORT, clients connect at PORT + 1, and other servers at PORT + 2.
name=${PS%.*}
routes=
for port in "$CLUSTERCTL_PORT_N1" "$CLUSTERCTL_PORT_N2" "$CLUSTERCTL_PORT_N3"; do
  routes=${routes:+$routes,}nats://127.0.0.1:$((port + 2))
done
PATH=$PATH:/usr/sbin # where Debian has it
exec nats-server --name "$name" --addr 127.0.0.1 --http_port "$PORT" --port $((PORT + 1)) \
  --cluster_name demo --cluster "nats://127.0.0.1:$((PORT + 2))" --routes "$routes" \
  --jetstream --store_dir "${CLUSTERCTL_STATE_DIR:?}/$name"
