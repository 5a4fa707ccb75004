// Sends one `httpGet` or `tcpSocket` probe, as a kubelet does.
import { once } from 'node:events';
import { get as httpGet, type IncomingMessage } from 'node:http';
import { get as httpsGet } from 'node:https';
import { connect } from 'node:net';
import type { ProbeRequest } from './network-protocol.js';

/** Rejects with the reason if the probe fails. */
export async function sendProbe({ host, port, timeoutMs, http }: ProbeRequest): Promise<void> {
  const signal = AbortSignal.timeout(timeoutMs);
  // A kubelet does not verify the certificate of an HTTPS probe.
  const options = { host, port, agent: false, rejectUnauthorized: false };
  const connection = http
    ? (http.isTls ? httpsGet : httpGet)({ ...options, path: http.path, headers: http.headers })
    : connect({ host, port });
  // Destroying a pending request emits an error after `once` has stopped listening.
  connection.on('error', () => undefined);
  try {
    // Safe because the event `response` has the response, and `connect` has no argument.
    const [response] = (await once(connection, http ? 'response' : 'connect', { signal })) as [
      IncomingMessage?,
    ];
    const { statusCode = 200 } = response ?? {};
    if (statusCode >= 400) throw new Error(`HTTP probe failed with statuscode: ${statusCode}`);
  } catch (error) {
    throw signal.aborted ? new Error(`no response within ${timeoutMs} ms`) : error;
  } finally {
    connection.destroy();
  }
}
