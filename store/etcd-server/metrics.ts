// Counters and gauges for client traffic, under etcd's metric names.
import { metric, type Labels, type MetricFamily } from '../../runtime/metrics/metrics.ts';
import type { RpcMethodDescriptor } from './schema.ts';

type Method = Pick<
  RpcMethodDescriptor,
  'service' | 'name' | 'path' | 'requestStream' | 'responseStream'
>;

/** The counters of one gRPC method. */
export interface MethodCounts {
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

  families(): MetricFamily[] {
    return [
      ...methodFamilies([...this.#methods.values()]),
      metric(
        'counter',
        'etcd_network_client_grpc_received_bytes_total',
        'The total number of bytes received from grpc clients.',
        this.receivedBytes,
      ),
      metric(
        'counter',
        'etcd_network_client_grpc_sent_bytes_total',
        'The total number of bytes sent to grpc clients.',
        this.sentBytes,
      ),
      metric(
        'gauge',
        'etcd_debugging_mvcc_watcher_total',
        'Total number of watchers.',
        this.watches,
      ),
      metric(
        'gauge',
        'etcd_debugging_mvcc_watch_stream_total',
        'Total number of watch streams.',
        this.watchStreams,
      ),
      metric(
        'gauge',
        'etcd_debugging_mvcc_slow_watcher_total',
        'Total number of unsynced slow watchers.',
        this.slowWatchStreams,
      ),
      metric(
        'counter',
        'etcd_debugging_mvcc_events_total',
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

function methodFamilies(methods: readonly MethodCounts[]): MetricFamily[] {
  const total = (name: string, help: string, field: 'started' | 'received' | 'sent') => {
    const lines = methods.map((counts) => ({ labels: labelsOf(counts), value: counts[field] }));
    return metric('counter', `grpc_server_${name}_total`, help, lines);
  };
  return [
    total('started', 'Total number of RPCs started on the server.', 'started'),
    total(
      'msg_received',
      'Total number of RPC stream messages received on the server.',
      'received',
    ),
    total('msg_sent', 'Total number of gRPC stream messages sent by the server.', 'sent'),
    metric(
      'counter',
      'grpc_server_handled_total',
      'Total number of RPCs completed on the server, regardless of success or failure.',
      methods.flatMap((counts) =>
        [...counts.handled].map(([grpc_code, value]) => ({
          labels: { ...labelsOf(counts), grpc_code },
          value,
        })),
      ),
    ),
  ];
}

const labelsOf = ({ method }: MethodCounts): Labels => ({
  grpc_type: typeOf(method),
  grpc_service: method.service,
  grpc_method: method.name,
});

function typeOf({ requestStream, responseStream }: Method): string {
  if (requestStream) return responseStream ? 'bidi_stream' : 'client_stream';
  return responseStream ? 'server_stream' : 'unary';
}
