# A ZooKeeper server. Clients connect at PORT, followers at PORT_PEER, and votes arrive at PORT_ELECTION.
folder=${CLUSTERCTL_STATE_DIR:?}/$PS
mkdir -p "$folder" && cd "$folder" || exit
echo "${PS##*.}" > myid
cat > zoo.cfg << END
dataDir=$folder
clientPortAddress=127.0.0.1
clientPort=$PORT
admin.enableServer=false
tickTime=1000
initLimit=10
syncLimit=5
server.1=127.0.0.1:$CLUSTERCTL_PORT_ZK_1_PEER:$CLUSTERCTL_PORT_ZK_1_ELECTION
server.2=127.0.0.1:$CLUSTERCTL_PORT_ZK_2_PEER:$CLUSTERCTL_PORT_ZK_2_ELECTION
server.3=127.0.0.1:$CLUSTERCTL_PORT_ZK_3_PEER:$CLUSTERCTL_PORT_ZK_3_ELECTION
END
# The default is where Debian has it. For a download, set ZOOKEEPER_CLASSPATH to 'FOLDER/conf:FOLDER/lib/*'.
classes=${ZOOKEEPER_CLASSPATH:-/usr/share/java/slf4j-simple.jar:/usr/share/java/zookeeper.jar}
exec java -Xmx128m -XX:TieredStopAtLevel=1 -cp "$classes" org.apache.zookeeper.server.quorum.QuorumPeerMain "$folder/zoo.cfg"
