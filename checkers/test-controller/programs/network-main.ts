// The first process in a run's namespaces, which `PodNetwork` starts. It does the work that needs a
// socket in the Pods' network: it answers DNS queries, forwards connections to cluster IPs, and sends
// probes. It is process 1 of the run's PID namespace, so the kernel kills all others when it exits.
//
// The build bundles it as dist/bundle/network-main.cjs.
import assert from 'node:assert/strict';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { ignoreDebugSignal } from '../../../runtime/process/ignore-debug-signal.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { startRelay, type Relay } from '../pod/relay.ts';
import { answerQuery } from './dns.ts';
import {
  bridgeIp,
  type DnsRecords,
  type NetworkRequest,
  type NetworkResponse,
  type Route,
} from './network-protocol.ts';
import { sendProbe } from './send-probe.ts';

const dnsPort = 53;

let records: DnsRecords = {};
/** The routes that are being served, by `HOST:PORT`. */
const listeners = new Map<string, { route: Route; relay?: Relay }>();

async function startDnsServer(): Promise<void> {
  const socket = createSocket('udp4', (query, client) => {
    const response = answerQuery(query, records);
    // The client's Pod may have been deleted, so a failure to send is ignored.
    if (response !== undefined) socket.send(response, client.port, client.address, () => undefined);
  });
  await once(socket.bind(dnsPort, bridgeIp), 'listening');
}

/** A Service without a ready endpoint has no listener, so it refuses connections, as in a cluster. */
async function serveRoutes(routes: readonly Route[]): Promise<void> {
  const wanted = new Map(routes.map((route) => [`${route.host}:${route.port}`, route]));
  for (const [address, { relay }] of listeners) {
    if (wanted.has(address)) continue;
    relay?.stopListening();
    listeners.delete(address);
  }
  for (const [address, route] of wanted) {
    const listener = listeners.getOrInsert(address, { route });
    listener.route = route;
    let connectionCount = 0;
    // The endpoints are chosen round-robin, so that each run sees the same order.
    listener.relay ??= await startRelay({ host: route.host, port: route.port }, () => {
      const { endpoints } = listener.route;
      const endpoint = endpoints[connectionCount++ % endpoints.length];
      assert(endpoint);
      return endpoint;
    });
  }
}

function handle(request: NetworkRequest): Promise<void> {
  switch (request.type) {
    case 'start':
      return startDnsServer();
    case 'serve':
      records = request.table.records;
      return serveRoutes(request.table.routes);
    case 'probe':
      return sendProbe(request.probe);
  }
}

ignoreDebugSignal();
// The channel closes when frontdesk ends, even by SIGKILL.
process.on('disconnect', () => process.exit());
process.on('message', ({ id, request }: { id: number; request: NetworkRequest }) => {
  const respond = (response: NetworkResponse) => process.send?.(response);
  handle(request).then(
    () => respond({ id }),
    (error: unknown) => respond({ id, error: errorMessage(error) }),
  );
});
