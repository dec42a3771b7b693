# At its first start, writes one line with a sync and one without.
mkdir -p "$CLUSTERCTL_STATE_DIR/store" && cd "$CLUSTERCTL_STATE_DIR/store" || exit
[ -e log ] || { echo synced > log && sync log . && echo unsynced >> log; }
echo written
exec sleep infinity
