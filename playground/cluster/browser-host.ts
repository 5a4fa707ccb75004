// The server's host in a Web Worker. Requests arrive as messages. There are no certificates, so
// they carry a bearer token that only this worker knows.
import { randomUUID } from 'node:crypto';
import { EventEmitter } from 'node:events';
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { mastersGroup } from '../../apiserver/apimachinery/user-info.ts';
import { StaticTokenAuthenticator } from '../../apiserver/auth/authentication/bearer-token.ts';
import { statusReply } from '../../apiserver/http/filters/error-to-status.ts';
import { RequestContext, type Reply } from '../../apiserver/http/request-context.ts';
import { writeReply } from '../../apiserver/http/response/write-response.ts';
import type { HttpRequest, HttpResponse } from '../../apiserver/http/transport/types.ts';
import { adminName } from '../../apiserver/pki/pki.ts';
import { createObjectFinder } from '../../cluster/server/auth/service-account-keys.ts';
import type { CaBundle } from '../../cluster/server/certs/ca-bundle.ts';
import type { ServerHost } from '../../cluster/server/server-host.ts';
import type { MemberStorage, Transport } from '../../store/index.ts';
import { unavailableError } from '../node/unavailable.ts';
import type { ClusterApi, PlainRequest } from './protocol.ts';
import { SinkResponse } from './sink-response.ts';

interface BrowserHostDeps {
  readonly transport: Transport;
  readonly storage: MemberStorage;
  /** Receives the function that serves a request, once the server listens. */
  readonly onListening: (serve: ClusterApi['apiRequest']) => void;
}

const token = randomUUID();
const admin = {
  name: adminName,
  uid: '',
  groups: [mastersGroup, 'system:authenticated'],
  extra: {},
};
const noKeyPair = { certificate: '', key: '' };
const noPki = {
  authority: '',
  authorityKey: '',
  authorityIssuers: '',
  serving: noKeyPair,
  admin: noKeyPair,
};

const emptyCaBundle: CaBundle = {
  caCertificates: [],
  serverCaPem: '',
  bundle: '',
  authenticationInfo: {},
  onChange: () => () => undefined,
  serve: () => Promise.resolve(),
  renewed: () => undefined,
};

const isMetricsPath = (path: string): boolean => /^\/metrics\/?(?:\?|$)/.test(path);

/** prom-client needs Node.js, and the page does not include it. */
function rejectMetrics(context: RequestContext): Promise<Reply> {
  const message =
    'the playground has no metrics; a local cluster from `frontdesk learn` serves them';
  return Promise.resolve(statusReply(context, new ApiError(404, 'NotFound', message)));
}

export const browserHost = ({ transport, storage, onListening }: BrowserHostDeps): ServerHost => ({
  storage,
  openTransport: () => Promise.resolve(transport),
  listen({ port, memory, requestTimeoutMs }, handler, clock, logFailure) {
    const limits = { maxWatchQueueBytes: Infinity, maxUnreadMs: requestTimeoutMs };
    onListening((sink, request) => {
      const response = new SinkResponse(sink);
      // Safe because the filter chain calls only the methods that SinkResponse has.
      const httpResponse = response as unknown as HttpResponse;
      const httpRequest = toHttpRequest(request, response);
      const context = new RequestContext(httpRequest, httpResponse, clock, memory);
      (isMetricsPath(request.path) ? rejectMetrics(context) : handler(context))
        .then((reply) => writeReply(context, reply, limits))
        .catch((error: unknown) => {
          if (!response.destroyed) logFailure('response failed', error, context);
          response.destroy();
        });
      return response.finished;
    });
    // The worker's end closes the listener.
    return Promise.resolve({
      port,
      reloadTls: () => undefined,
      reloadNamedCertificate: () => Promise.resolve(),
      disconnectRequests: () => undefined,
      drain: () => Promise.resolve(),
      close: () => Promise.resolve(),
    });
  },
  checkKubeconfigReplaceable: () => Promise.resolve(),
  readCredentials: () =>
    Promise.resolve({
      tokens: [new StaticTokenAuthenticator(new Map([[token, admin]]))],
      clientAuthorities: [],
      proxyAuthorities: [],
      generatedProxyCas: [],
      serving: undefined,
      kubeletClient: undefined,
      kubeletCa: undefined,
      proxyClient: undefined,
    }),
  openPki: () =>
    Promise.resolve({
      ...noPki,
      renew: () => Promise.resolve(false),
      reopen: () => Promise.resolve(),
    }),
  openCaBundle: () => Promise.resolve(emptyCaBundle),
  startCertificateRotation: () => undefined,
  openServiceAccountTokens(_config, _context, deps) {
    const reject = (): never => {
      throw new ApiError(501, 'InternalError', unavailableError('signing a token').message);
    };
    deps.accountTokens.open(reject, createObjectFinder(deps), reject);
    return Promise.resolve();
  },
});

function toHttpRequest(
  { method, path, headers: sent, body = new Uint8Array(0) }: PlainRequest,
  response: SinkResponse,
): HttpRequest {
  const headers = Object.entries({
    ...sent,
    authorization: `Bearer ${token}`,
    'content-length': String(body.length),
  }).map(([name, value]) => [name.toLowerCase(), value] as const);
  const request = Object.assign(new EventEmitter(), {
    method,
    url: path,
    headers: Object.fromEntries(headers),
    headersDistinct: Object.fromEntries(headers.map(([name, value]) => [name, [value]])),
    socket: { remoteAddress: '127.0.0.1' },
    complete: true,
    resume: () => undefined,
    reset: () => {
      response.destroy();
    },
  });
  // As with a stream, the body is delivered once it has a reader.
  request.once('newListener', () => {
    void Promise.resolve().then(() => {
      request.emit('data', Buffer.from(body));
      request.emit('end');
    });
  });
  // Safe because only a proxied request is piped, and the playground has nothing to proxy to.
  return request as unknown as HttpRequest;
}
