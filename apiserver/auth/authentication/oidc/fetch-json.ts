// Fetches a JSON document from an OIDC issuer over HTTPS, with a timeout and a size limit.
import { request, type Agent } from 'node:https';
import { parseJson } from '../../../apimachinery/json/json.js';
import { isJsonObject, type JsonObject } from '../../../apimachinery/kube-object.js';
import { withAnySignal } from '../../../../runtime/concurrency/any-signal.js';

const maxBytes = 512 * 1024;
const timeoutMs = 10_000;
const maxRedirects = 10;
/** Web application firewalls reject requests without a User-Agent. */
const requestHeaders = { Accept: 'application/json', 'User-Agent': 'frontdesk' };

/** @throws Error if the request fails or does not complete within `ms`. */
export const fetchJson = (
  url: string,
  agent: Agent,
  shutdownSignal: AbortSignal,
  ms = timeoutMs,
): Promise<JsonObject> =>
  // AbortSignal.any is avoided: on Node.js 20, a timeout signal that only it references is garbage
  // collected.
  withAnySignal([shutdownSignal, AbortSignal.timeout(ms)], (signal) =>
    fetchWithRedirects(url, agent, signal),
  );

async function fetchWithRedirects(
  url: string,
  agent: Agent,
  signal: AbortSignal,
): Promise<JsonObject> {
  let currentUrl = url;
  for (let redirects = 0; redirects <= maxRedirects; redirects++) {
    const { code, location, text } = await httpsGet(currentUrl, agent, signal);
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

function httpsGet(url: string, agent: Agent, signal: AbortSignal): Promise<HttpResponse> {
  return new Promise((resolve, reject) => {
    const fail = (error: Error): void => {
      reject(new Error(`Get ${JSON.stringify(url)}: ${error.message}`, { cause: error }));
    };
    // This throws for any scheme but HTTPS, because keys fetched without TLS could be replaced in
    // transit.
    const outgoing = request(url, { agent, signal, headers: requestHeaders });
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
        const { statusCode: code = 0, headers } = response;
        resolve({ code, location: headers.location, text: Buffer.concat(chunks).toString() });
      });
    });
    outgoing.end();
  });
}
