// Serves log, exec, attach, portforward and proxy, once the REST layer has chosen their target. It
// is loaded on first use.
import {
  ApiError,
  badRequest,
  internalError,
  serviceUnavailable,
} from '../../apimachinery/api-error.ts';
import { loadOnDemand } from '../../../runtime/process/file-descriptors.ts';
import type { FrontProxyOptions } from '../../auth/authentication/request-header.ts';
import type { KeyPair } from '../../pki/certificates.ts';
import type { ProxyTarget } from '../../rest/rest-request.ts';
import { tlsOptionsFor } from '../../webhook-client/webhook-agent.ts';
import type { Reply, RequestContext } from '../request-context.ts';
import {
  authorityOf,
  BackendError,
  readText,
  send,
  type Backend,
  type BackendResponse,
} from './backend-request.ts';
import { responseHeaders } from './headers.ts';
import { forward, forwardedHeaders, toReply, toRequestTarget } from './reverse-proxy.ts';

export interface SubresourceProxyDeps {
  readonly frontProxy: FrontProxyOptions;
  readonly kubeletTimeoutMs: number;
  readonly kubeletClient: () => Promise<KeyPair>;
  /** Returns undefined if the certificates of kubelets are not verified. */
  readonly kubeletCa: () => string | undefined;
}

const loadPageLinks = loadOnDemand(() => import('./page-links.ts'));

const workloadConnectTimeoutMs = 30_000;
const maxErrorBytes = 50_000;

export async function proxySubresource(
  context: RequestContext,
  target: ProxyTarget,
  deps: SubresourceProxyDeps,
): Promise<Reply> {
  const { type, path, search } = target;
  if (type === 'stream' && context.response.upgrade === undefined)
    throw badRequest('Upgrade request required');
  const backend = await toBackend(target, deps);
  try {
    if (type === 'log') return await streamLog(context, backend, target);
    if (type === 'proxy') return await proxyToWorkload(context, backend, target, deps);
    const { frontProxy } = deps;
    return toReply(context, await forward(context, backend, { path, search, frontProxy }));
  } catch (error) {
    if (!(error instanceof BackendError)) throw error;
    if (type === 'proxy')
      throw serviceUnavailable(`error trying to reach service: ${error.message}`);
    if (type === 'stream') throw internalError(`error dialing backend: ${error.message}`);
    const url = `https://${authorityOf(backend)}${toRequestTarget(path, search)}`;
    throw new ApiError(500, '', `Get ${JSON.stringify(url)}: ${error.message}`);
  }
}

async function toBackend(target: ProxyTarget, deps: SubresourceProxyDeps): Promise<Backend> {
  const { host, port, transport, serverName = host } = target;
  if (transport !== 'kubelet') {
    // As in kube-apiserver, a workload gets no client certificate, and its own is not verified.
    const tls = transport === 'https' ? { rejectUnauthorized: false } : undefined;
    return { host, port, tls, connectTimeoutMs: workloadConnectTimeoutMs };
  }
  const caBundle = deps.kubeletCa();
  const tls = tlsOptionsFor({
    names: [serverName],
    caBundle,
    skipsVerification: caBundle === undefined || target.skipsVerification === true,
    clientCertificate: await deps.kubeletClient(),
  });
  return { host, port, tls, connectTimeoutMs: deps.kubeletTimeoutMs };
}

const kubeletErrorReasons: Readonly<Record<number, ApiError['reason']>> = {
  400: 'BadRequest',
  404: 'NotFound',
  429: 'TooManyRequests',
  503: 'ServiceUnavailable',
  504: 'Timeout',
};

/** As in kube-apiserver, a log ends normally if the kubelet drops the connection. */
async function* untilDropped(log: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  try {
    yield* log;
  } catch {
    // The client has received all that the kubelet sent.
  }
}

/** The kubelet reports errors as text, which becomes a Status. */
async function streamLog(
  { signal }: RequestContext,
  backend: Backend,
  target: ProxyTarget,
): Promise<Reply> {
  const path = toRequestTarget(target.path, target.search);
  const { code, message } = await send(backend, { method: 'GET', path, headers: {}, signal });
  if (code < 300)
    return {
      type: 'relay',
      code: 200,
      headers: { 'Content-Type': 'text/plain' },
      body: untilDropped(message),
    };
  const text = await readText(message, maxErrorBytes);
  const reason = kubeletErrorReasons[code];
  if (reason !== undefined) throw new ApiError(code, reason, text);
  // A 401 or 403 concerns this server's certificate. A client would take it for its own.
  throw internalError(code === 500 ? text : `the kubelet responded with ${code}: ${text}`);
}

async function proxyToWorkload(
  context: RequestContext,
  backend: Backend,
  { path, search }: ProxyTarget,
  { frontProxy }: SubresourceProxyDeps,
): Promise<Reply> {
  const { info, method, response } = context;
  const prefix = toRequestTarget(info.path.slice(0, info.path.length - path.length), '');
  // Relative links in a page resolve only below a path that ends with a slash.
  if (path === '' && (method === 'GET' || method === 'HEAD') && response.upgrade === undefined) {
    const headers = { Location: prefix + toRequestTarget('/', search) };
    return { type: 'bytes', code: 301, contentType: 'text/plain', body: new Uint8Array(), headers };
  }
  const forwarded = forwardedHeaders(context);
  const host = forwarded['x-forwarded-host'];
  const headers = { ...forwarded, host };
  const options = { path: path || '/', search, headers, frontProxy };
  const backendResponse = await forward(context, backend, options);
  const rewriteUrl = (url: string): string => toProxyUrl(url, prefix, [host, authorityOf(backend)]);
  const { code, message } = backendResponse;
  const { location } = message.headers;
  if (location !== undefined)
    return toReply(context, backendResponse, { Location: rewriteUrl(location) });
  if (method === 'HEAD' || !isWholePage(backendResponse)) return toReply(context, backendResponse);
  const { rewritePage } = await loadPageLinks();
  const pageHeaders = responseHeaders(message.headers);
  delete pageHeaders['Content-Encoding'];
  delete pageHeaders['Content-Length'];
  return { type: 'relay', code, headers: pageHeaders, body: rewritePage(message, rewriteUrl) };
}

/** The host and port at the start of a URL, with or without a scheme. */
const hostPattern = /^(?:https?:)?\/\/([^/]*)/;

/**
 * Returns the URL at which the proxy serves `url`. A relative URL, or one whose host is not among
 * `backendHosts`, is returned unchanged.
 */
function toProxyUrl(url: string, prefix: string, backendHosts: readonly string[]): string {
  const [origin = '', host] = hostPattern.exec(url) ?? [];
  if (host !== undefined && !backendHosts.includes(host)) return url;
  const path = url.slice(origin.length);
  return path.startsWith('/') && !path.startsWith(prefix) ? prefix + path : url;
}

/** These responses have no body, or only a part of it. */
const codesWithoutPage: ReadonlySet<number> = new Set([101, 204, 206, 304]);

/** A page with any compression but gzip keeps its links. Servers disagree on what deflate means. */
const isWholePage = ({ code, message: { headers } }: BackendResponse): boolean =>
  !codesWithoutPage.has(code) &&
  /^text\/html\s*(?:;|$)/i.test(headers['content-type'] ?? '') &&
  headers['content-length'] !== '0' &&
  [undefined, 'gzip'].includes(headers['content-encoding']);
