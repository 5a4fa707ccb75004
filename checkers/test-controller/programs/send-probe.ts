// Sends one `httpGet` or `tcpSocket` probe, as a kubelet does.
import { once } from 'node:events';
import { get as httpGet, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import { get as httpsGet } from 'node:https';
import { connect, isIPv6 } from 'node:net';
import type { ProbeRequest } from './network-protocol.ts';

const redirectCodes = [301, 302, 303, 307, 308];
const maxRedirects = 10;

/** Rejects with the reason if the probe fails. */
export async function sendProbe({ host, port, timeoutMs, http }: ProbeRequest): Promise<void> {
  const signal = AbortSignal.timeout(timeoutMs);
  try {
    if (http === undefined) {
      const socket = connect({ host, port });
      await once(socket, 'connect', { signal }).finally(() => socket.destroy());
    } else {
      const origin = `${http.isTls ? 'https' : 'http'}://${isIPv6(host) ? `[${host}]` : host}:${port}`;
      await probeUrl(new URL(origin + http.path), http.headers, signal);
    }
  } catch (error) {
    throw signal.aborted ? new Error(`no response within ${timeoutMs} ms`) : error;
  }
}

/**
 * Follows redirects on the same host. A redirect to another host counts as a success. See "HTTP
 * probes" in the Kubernetes task "Configure Liveness, Readiness and Startup Probes".
 */
async function probeUrl(
  first: URL,
  headers: OutgoingHttpHeaders,
  signal: AbortSignal,
): Promise<void> {
  let url = first;
  for (let redirects = 0; redirects < maxRedirects; redirects++) {
    const {
      statusCode = 200,
      headers: { location },
    } = await getWithoutBody(url, headers, signal);
    if (statusCode >= 400) throw new Error(`HTTP probe failed with statuscode: ${statusCode}`);
    if (!redirectCodes.includes(statusCode) || location === undefined) return;
    url = new URL(location, url);
    if (url.hostname !== first.hostname) return;
  }
  throw new Error(`stopped after ${maxRedirects} redirects`);
}

function getWithoutBody(
  url: URL,
  headers: OutgoingHttpHeaders,
  signal: AbortSignal,
): Promise<IncomingMessage> {
  const get = url.protocol === 'https:' ? httpsGet : httpGet;
  // A kubelet does not verify the certificate of an HTTPS probe.
  const options = { headers, signal, agent: false, rejectUnauthorized: false };
  return new Promise((resolve, reject) => {
    get(url, options, (response) => {
      resolve(response);
      response.destroy();
    }).on('error', reject);
  });
}
