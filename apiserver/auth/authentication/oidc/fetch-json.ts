// Fetches a JSON document from an OIDC issuer over HTTPS, with a timeout and a size limit.
import { request } from 'node:https';
import type { ConnectionOptions } from 'node:tls';
import { parseJson } from '../../../apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../../../apimachinery/kube-object.ts';
import { connectTlsTo } from '../../../../runtime/net/proxy.ts';

const maxBytes = 512 * 1024;
const timeoutMs = 10_000;
const maxRedirects = 10;
/** Web application firewalls reject requests without a User-Agent. */
const requestHeaders = { Accept: 'application/json', 'User-Agent': 'frontdesk' };

/** @throws Error if the request fails or does not complete within `ms`. */
export const fetchJson = (
  url: string,
  tls: ConnectionOptions,
  shutdownSignal: AbortSignal,
  ms = timeoutMs,
): Promise<JsonObject> =>
  fetchWithRedirects(url, tls, AbortSignal.any([shutdownSignal, AbortSignal.timeout(ms)]));

async function fetchWithRedirects(
  url: string,
  tls: ConnectionOptions,
  signal: AbortSignal,
): Promise<JsonObject> {
  let currentUrl = url;
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    const { code, location, text } = await httpsGet(currentUrl, tls, signal);
    if (code >= 300 && code < 400 && location !== undefined) {
      currentUrl = new URL(location, currentUrl).href;
      continue;
    }
    if (code !== 200) throw new Error(`${code}: ${text.slice(0, 256)}`);
    const document = parseJson(text);
    if (!isJsonObject(document)) throw new Error('expected a JSON object');
    return document;
  }
  throw new Error(`stopped after ${maxRedirects} redirects`);
}

interface HttpResponse {
  readonly code: number;
  readonly location: string | undefined;
  readonly text: string;
}

async function httpsGet(
  url: string,
  tls: ConnectionOptions,
  signal: AbortSignal,
): Promise<HttpResponse> {
  const target = new URL(url);
  // Keys that are fetched without TLS could be replaced in transit.
  if (target.protocol !== 'https:') throw new Error(`Get ${JSON.stringify(url)}: expected https`);
  const connection = await connectTlsTo(target, tls, signal);
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => {
      reject(new Error(`Get ${JSON.stringify(url)}: ${error.message}`, { cause: error }));
    };
    const headers = { ...requestHeaders, Host: target.host };
    const outgoing = request(url, { createConnection: () => connection, signal, headers });
    outgoing.once('error', fail);
    // No other event is emitted for a 101 response.
    outgoing.once('upgrade', (_response, socket) => {
      socket.destroy();
      fail(new Error('the issuer has switched to another protocol'));
    });
    outgoing.once('response', (response) => {
      const chunks: Buffer[] = [];
      let size = 0;
      response.on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size > maxBytes) response.destroy(new Error(`more than ${maxBytes} bytes`));
        else chunks.push(chunk);
      });
      response.once('error', fail);
      response.once('end', () => {
        const { statusCode: code = 0 } = response;
        resolve({
          code,
          location: response.headers.location,
          text: Buffer.concat(chunks).toString(),
        });
      });
    });
    outgoing.end();
  });
}
