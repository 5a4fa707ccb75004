// One HTTP/2 connection with client-go's flow-control windows, for the cases that send what
// kubectl, kubelets and controllers send.
import { once } from 'node:events';
import { connect, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { createSecureContext, type SecureContext } from 'node:tls';
import { gunzipSync } from 'node:zlib';
import type { KeyPair } from '../../apiserver/pki/certificates.ts';
import { tokens, type Request } from './client.ts';

export interface Endpoint {
  readonly port: number;
  readonly ca: string;
  /** A client certificate, which takes precedence over the token. */
  readonly client?: KeyPair;
}

export interface Http2Request extends Omit<Request, 'token' | 'status'> {
  readonly acceptsGzip?: boolean;
}

/** Connections share a context, because creating one costs as much as a handshake. */
const secureContexts = new Map<string, SecureContext>();

export class Http2Client {
  readonly #session: ClientHttp2Session;

  constructor({ port, ca, client }: Endpoint) {
    const identity = client?.certificate ?? ca;
    const secureContext =
      secureContexts.get(identity) ??
      createSecureContext({ ca, cert: client?.certificate, key: client?.key });
    secureContexts.set(identity, secureContext);
    const options = { secureContext, settings: { initialWindowSize: 2 ** 22 } };
    this.#session = connect(`https://127.0.0.1:${port}`, options, (session) => {
      session.setLocalWindowSize(2 ** 30);
    });
    // The open requests fail with the same error.
    this.#session.on('error', () => undefined);
  }

  /** Resolves with the response body. Rejects unless the request succeeds. */
  async send(request: Http2Request): Promise<Buffer> {
    const { stream, isGzipped } = await this.#start(request);
    const body = Buffer.concat(await stream.toArray());
    return isGzipped ? gunzipSync(body) : body;
  }

  /** Resolves when the server has accepted the watch. */
  async watch(path: string, accept = 'application/json'): Promise<ClientHttp2Stream> {
    return (await this.#start({ method: 'GET', path, accept })).stream;
  }

  close(): void {
    this.#session.destroy();
  }

  async #start(request: Http2Request): Promise<{ stream: ClientHttp2Stream; isGzipped: boolean }> {
    const { method, path, body } = request;
    const stream = this.#session.request({
      ':method': method,
      ':path': path,
      authorization: `Bearer ${tokens.admin}`,
      accept: request.accept ?? 'application/json',
      'accept-encoding': request.acceptsGzip ? 'gzip' : undefined,
      'content-type': request.contentType ?? 'application/json',
    });
    const isEncoded = typeof body === 'string' || Buffer.isBuffer(body);
    if (body !== undefined) stream.end(isEncoded ? body : JSON.stringify(body));
    const [headers] = await Promise.race([once(stream, 'response'), once(stream, 'close')]);
    if (headers === undefined) throw new Error(`${method} ${path} ended without a response`);
    const status: number = headers[':status'];
    if (status < 300) return { stream, isGzipped: headers['content-encoding'] === 'gzip' };
    throw new Error(`${method} ${path} returned ${status}: ${(await stream.toArray()).join('')}`);
  }
}
