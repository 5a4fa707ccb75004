// Clients that begin a request and do not finish it.
import { once } from 'node:events';
import { connect } from 'node:http2';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ApiClient } from '../../support/clients/api-client.ts';

const upload =
  'POST /api/v1/namespaces/default/configmaps?timeout=1s HTTP/1.1\r\nHost: localhost\r\n' +
  'Content-Type: application/json\r\nContent-Length: 1000000\r\n\r\n{';
const get = (path: string): string => `GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`;

const requests = [
  upload,
  get('/api/v1/pods?timeout=1s'),
  get('/api/v1/pods?watch=1&timeoutSeconds=1'),
];
/** A client leaves either before its request times out, or afterwards. */
const staysMs = [50, 2_000];

/** Sends a request of the Kubernetes API, reads nothing, and disconnects. */
export async function abandonRequest(api: ApiClient, round: number): Promise<void> {
  const socket = await api.socket();
  socket.on('error', () => undefined); // The server may disconnect first.
  socket.write(requests[round % requests.length]);
  await sleep(staysMs[round % staysMs.length]);
  socket.destroy();
}

/** Reads the beginning of a snapshot, and then cancels the stream or disconnects. */
export async function abandonBackup(endpoint: string, round: number): Promise<void> {
  const session = connect(endpoint).on('error', () => undefined); // The stream reports it.
  try {
    const cancel = new AbortController();
    const headers = {
      ':method': 'POST',
      ':path': '/etcdserverpb.Maintenance/Snapshot',
      'content-type': 'application/grpc',
      te: 'trailers',
    };
    const stream = session.request(headers, { signal: cancel.signal });
    const emptyMessage = Buffer.alloc(5);
    await once(stream.end(emptyMessage), 'readable');
    stream.on('error', () => undefined);
    if (round % 2 === 0) cancel.abort();
    await sleep(1_000);
  } finally {
    session.destroy();
  }
}
