# A Valkey server. Sentinels write its role into its config file, so the arguments count only at the first start.
folder=${CLUSTERCTL_STATE_DIR:?}/${PS%.*}
mkdir -p "$folder" && cd "$folder" || exit
[ -e valkey.conf ] || echo "$*" > valkey.conf
exec valkey-server valkey.conf --bind 127.0.0.1 --port "$PORT" --repl-diskless-sync-delay 0
