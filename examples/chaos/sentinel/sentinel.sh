# A sentinel. Two of them must agree that the primary is down.
folder=${CLUSTERCTL_STATE_DIR:?}/${PS%.*}
mkdir -p "$folder" && cd "$folder" || exit
[ -e sentinel.conf ] || cat > sentinel.conf << END
sentinel monitor shop 127.0.0.1 $CLUSTERCTL_PORT_V1 2
sentinel down-after-milliseconds shop 2000
sentinel failover-timeout shop 5000
END
exec valkey-server sentinel.conf --sentinel --bind 127.0.0.1 --port "$PORT"
