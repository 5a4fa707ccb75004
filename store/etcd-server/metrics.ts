// Counters and gauges for client traffic, under etcd's metric names.
import type { RpcMethodDescriptor } from './schema.js';

/** One Prometheus sample. */
export interface Sample {
  readonly name: string;
  readonly type: 'counter' | 'gauge';
  readonly help: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

type Method = Pick<
  RpcMethodDescriptor,
  'service' | 'name' | 'path' | 'requestStream' | 'responseStream'
>;

/** The counters of one gRPC method. */
interface MethodCounts {
  readonly method: Method;
  started: number;
  received: number;
  sent: number;
  /** Completed calls by gRPC status name. */
  readonly handled: Map<string, number>;
}

const statusNames = [
  ...['OK', 'Canceled', 'Unknown', 'InvalidArgument', 'DeadlineExceeded', 'NotFound'],
  ...['AlreadyExists', 'PermissionDenied', 'ResourceExhausted', 'FailedPrecondition', 'Aborted'],
  ...['OutOfRange', 'Unimplemented', 'Internal', 'Unavailable', 'DataLoss', 'Unauthenticated'],
];

export class EtcdMetrics {
  readonly #methods = new Map<string, MethodCounts>();
  receivedBytes = 0;
  sentBytes = 0;
  watches = 0;
  watchStreams = 0;
  slowWatchStreams = 0;
  eventsSent = 0;
  connections = 0;
  refusedConnections = 0;

  /** Returns a method's counters. Callers keep the object and increment it directly. */
  of(method: Method): MethodCounts {
    let counts = this.#methods.get(method.path);
    if (!counts) {
      counts = { method, started: 0, received: 0, sent: 0, handled: new Map() };
      this.#methods.set(method.path, counts);
    }
    return counts;
  }

  samples(): Sample[] {
    return [...[...this.#methods.values()].flatMap(methodSamples), ...this.#totals()];
  }

  #totals(): Sample[] {
    const sample = (name: string, type: Sample['type'], help: string, value: number): Sample => ({
      name,
      type,
      help,
      value,
      labels: {},
    });
    return [
      sample(
        'etcd_network_client_grpc_received_bytes_total',
        'counter',
        'The total number of bytes received from grpc clients.',
        this.receivedBytes,
      ),
      sample(
        'etcd_network_client_grpc_sent_bytes_total',
        'counter',
        'The total number of bytes sent to grpc clients.',
        this.sentBytes,
      ),
      sample(
        'etcd_debugging_mvcc_watcher_total',
        'gauge',
        'Total number of watchers.',
        this.watches,
      ),
      sample(
        'etcd_debugging_mvcc_watch_stream_total',
        'gauge',
        'Total number of watch streams.',
        this.watchStreams,
      ),
      sample(
        'etcd_debugging_mvcc_slow_watcher_total',
        'gauge',
        'Total number of unsynced slow watchers.',
        this.slowWatchStreams,
      ),
      sample(
        'etcd_debugging_mvcc_events_total',
        'counter',
        'Total number of events sent by this member.',
        this.eventsSent,
      ),
    ];
  }
}

export function countHandled(counts: MethodCounts, status: number): void {
  const name = statusNames[status] ?? 'Unknown';
  counts.handled.set(name, (counts.handled.get(name) ?? 0) + 1);
}

function methodSamples({ method, started, received, sent, handled }: MethodCounts): Sample[] {
  const labels = {
    grpc_type: typeOf(method),
    grpc_service: method.service,
    grpc_method: method.name,
  };
  const sample = (name: string, help: string, value: number): Sample => ({
    name,
    help,
    labels,
    value,
    type: 'counter',
  });
  return [
    sample('grpc_server_started_total', 'Total number of RPCs started on the server.', started),
    sample(
      'grpc_server_msg_received_total',
      'Total number of RPC stream messages received on the server.',
      received,
    ),
    sample(
      'grpc_server_msg_sent_total',
      'Total number of gRPC stream messages sent by the server.',
      sent,
    ),
    ...[...handled].map(([grpc_code, value]): Sample => ({
      name: 'grpc_server_handled_total',
      type: 'counter',
      help: 'Total number of RPCs completed on the server, regardless of success or failure.',
      labels: { ...labels, grpc_code },
      value,
    })),
  ];
}

function typeOf({ requestStream, responseStream }: Method): string {
  if (requestStream) return responseStream ? 'bidi_stream' : 'client_stream';
  return responseStream ? 'server_stream' : 'unary';
}
