/** Metrics of the traffic with other members and with clients. */
import { exponentialBounds, type Registry } from '../registry.ts';

export function networkMetrics(registry: Registry) {
  return {
    activePeers: registry.gauges(
      'etcd_network_active_peers',
      '1 while the member in Local can reach the one in Remote, else 0.',
      ['Local', 'Remote'],
    ),
    clientGrpcReceivedBytesTotal: registry.counter(
      'etcd_network_client_grpc_received_bytes_total',
      'Bytes of gRPC messages from clients, uncompressed and without headers.',
    ),
    clientGrpcSentBytesTotal: registry.counter(
      'etcd_network_client_grpc_sent_bytes_total',
      'Bytes of gRPC messages to clients, without headers.',
    ),
    disconnectedPeersTotal: registry.counters(
      'etcd_network_disconnected_peers_total',
      'Times the member in Local lost contact with the one in Remote.',
      ['Local', 'Remote'],
    ),
    knownPeers: registry.gauges(
      'etcd_network_known_peers',
      '1 if the member in Remote belongs to the cluster, 0 if it was removed. Local is listed too.',
      ['Local', 'Remote'],
    ),
    peerReceivedBytesTotal: registry.counters(
      'etcd_network_peer_received_bytes_total',
      'Bytes of Raft messages from this peer, without the databases it sent.',
      ['From'],
    ),
    peerReceivedFailuresTotal: registry.counters(
      'etcd_network_peer_received_failures_total',
      'Broken requests and unreadable messages from this peer.',
      ['From'],
    ),
    peerRoundTripTimeSeconds: registry.histograms(
      'etcd_network_peer_round_trip_time_seconds',
      'Seconds for a probe to reach this peer and come back, as a moving average. High values mean a slow network or a busy peer.',
      ['To'],
      exponentialBounds(0.0001, 2, 16),
    ),
    peerSentBytesTotal: registry.counters(
      'etcd_network_peer_sent_bytes_total',
      'Bytes of Raft messages and databases sent to this peer.',
      ['To'],
    ),
    peerSentFailuresTotal: registry.counters(
      'etcd_network_peer_sent_failures_total',
      'Raft messages dropped and connections lost on the way to this peer.',
      ['To'],
    ),
    serverStreamFailuresTotal: registry.counters(
      'etcd_network_server_stream_failures_total',
      'Streams that ended because the member could not read a request (Type receive). Only Watch is counted.',
      ['Type', 'API'],
    ),
    snapshotReceiveFailures: registry.counters(
      'etcd_network_snapshot_receive_failures',
      'Databases from this peer that did not arrive whole or could not be saved.',
      ['From'],
    ),
    snapshotReceiveInflightsTotal: registry.gauges(
      'etcd_network_snapshot_receive_inflights_total',
      'Databases that are arriving from this peer now.',
      ['From'],
    ),
    snapshotReceiveSuccess: registry.counters(
      'etcd_network_snapshot_receive_success',
      'Databases received from this peer and saved.',
      ['From'],
    ),
    snapshotReceiveTotalDurationSeconds: registry.histograms(
      'etcd_network_snapshot_receive_total_duration_seconds',
      'Seconds to receive a database from this peer and save it. Failed attempts are left out.',
      ['From'],
      exponentialBounds(0.1, 2, 10),
    ),
    snapshotSendFailures: registry.counters(
      'etcd_network_snapshot_send_failures',
      'Databases that did not reach this peer.',
      ['To'],
    ),
    snapshotSendInflightsTotal: registry.gauges(
      'etcd_network_snapshot_send_inflights_total',
      'Databases on their way to this peer now.',
      ['To'],
    ),
    snapshotSendSuccess: registry.counters(
      'etcd_network_snapshot_send_success',
      'Databases that this peer received. It gets one when it has fallen too far behind to catch up from the log.',
      ['To'],
    ),
    snapshotSendTotalDurationSeconds: registry.histograms(
      'etcd_network_snapshot_send_total_duration_seconds',
      'Seconds to send a database to this peer. Failed attempts are left out.',
      ['To'],
      exponentialBounds(0.1, 2, 10),
    ),
  };
}
