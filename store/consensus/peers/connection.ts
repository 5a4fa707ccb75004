// One HTTP/2 connection to a peer, and gRPC calls on it. It never reconnects. If the peer accepts
// the connection but does not respond, the connection is closed so that its owner dials again. It
// uses node:http2 directly, because grpc-js has no handshake timeout.
import { Buffer } from 'node:buffer';
import { X509Certificate } from 'node:crypto';
import { connect, constants, type ClientHttp2Session, type ClientHttp2Stream } from 'node:http2';
import { connect as connectPlain, type Socket } from 'node:net';
import { setImmediate } from 'node:timers';
import {
  checkServerIdentity as checkIdentity,
  connect as connectTls,
  type PeerCertificate,
} from 'node:tls';
import { hostAndPort } from '../../../runtime/net/host-and-port.ts';
import type { Clock } from '../../../runtime/time/clock.ts';
import type { TlsRules } from '../../../runtime/net/listen.ts';
import { clientTlsOptions, serverNameOf } from '../../../runtime/net/tls-options.ts';

/** Certificates and keys are PEM-encoded. */
export interface PeerTls extends TlsRules {
  readonly cert: Buffer;
  readonly key: Buffer;
  /** The CA bundle that verifies peers. Defaults to the system's roots. */
  readonly ca?: Buffer;
  /** Skips verification for etcd's --peer-auto-tls, whose self-signed certificates only encrypt. */
  readonly insecureSkipVerify?: boolean;
  /** The name that each peer's certificate must have, in place of the host of its URL. */
  readonly serverName?: string;
  /** The advice that is logged for a peer whose certificate is from another CA. */
  readonly otherCaAdvice?: string;
  /** Returns the settings for a new connection, if the certificates have been renewed. */
  readonly latest?: () => PeerTls | undefined;
}

export interface ConnectionOptions {
  readonly url: string;
  readonly tls: PeerTls | undefined;
  /**
   * True if the caller does not count on a member at this URL. It then does not send
   * `tls.serverName`, from which a server with another CA would conclude that it does.
   */
  readonly isProbe?: boolean;
  readonly clock: Clock;
  /**
   * The handshake, which takes up to three round trips, may last two election timeouts. An open
   * connection may be silent for as long.
   */
  readonly electionMs: number;
}

/** A failed gRPC call. The status is 14 (UNAVAILABLE) if the connection broke. */
export class PeerCallError extends Error {
  readonly status: number;

  constructor(status: number, details: string) {
    super(details);
    this.name = 'PeerCallError';
    this.status = status;
  }
}

export const unavailable = 14;
const deadlineExceeded = 4;

/**
 * Liveness is measured in checks rather than elapsed time, so that a pause of this process counts
 * as only one missed check.
 */
const checksPerTimeout = 2;
const maxSilentChecks = 2 * checksPerTimeout;

const sessionMemoryMb = 4096;
export const grpcPrefixBytes = 5;

export class Connection {
  readonly #session: ClientHttp2Session;
  readonly #options: ConnectionOptions;
  #isOpen = false;
  /** Why the connection failed, for the operator's log. */
  #failure: string | undefined;
  #missedChecks = 0;
  #cancelCheck: () => void = () => undefined;

  constructor(options: ConnectionOptions) {
    const { url, tls, isProbe = false } = options;
    const authority = url.startsWith('unix') ? 'http://localhost' : url;
    this.#options = options;
    this.#session = connect(authority, {
      maxSessionMemory: sessionMemoryMb,
      createConnection: () =>
        openSocket(url, isProbe, tls?.latest?.() ?? tls).on('error', (error) => {
          this.#failure ??= describeSocketError(error, tls);
        }),
    });
    // Errors are reported through the calls, which fail when the connection closes.
    this.#session.on('error', () => undefined);
    this.#session.once('remoteSettings', () => {
      this.#isOpen = true;
      this.#missedChecks = 0;
    });
    this.#session.once('close', () => {
      this.#cancelCheck();
    });
    this.#scheduleCheck();
  }

  /** False once the connection is closing, when no call can be started. */
  get isUsable(): boolean {
    return !this.#session.closed && !this.#session.destroyed;
  }

  /**
   * Starts a streaming call. Write messages to `stream` with `encodeGrpcFrame`. The response rejects
   * with PeerCallError.
   * @param onData if set, receives the response's frames as they arrive, and the response is empty.
   */
  open(
    path: string,
    headers: Readonly<Record<string, string>>,
    onData?: (chunk: Buffer) => void,
  ): OpenCall {
    const stream = this.#session.request(
      {
        ...headers,
        [constants.HTTP2_HEADER_METHOD]: 'POST',
        [constants.HTTP2_HEADER_PATH]: path,
        [constants.HTTP2_HEADER_CONTENT_TYPE]: 'application/grpc',
        [constants.HTTP2_HEADER_TE]: 'trailers',
      },
      { endStream: false },
    );
    return { stream, response: readResponse(stream, () => this.#describeFailure(), onData) };
  }

  async unaryCall(
    path: string,
    headers: Readonly<Record<string, string>>,
    request: Uint8Array,
    timeoutMs: number,
  ): Promise<Buffer> {
    const { stream, response } = this.open(path, headers);
    stream.end(encodeGrpcFrame(request));
    let cancel: () => void = () => undefined;
    const timeout = new Promise<never>((_, reject) => {
      cancel = this.#options.clock.after(timeoutMs, () => {
        reject(new PeerCallError(deadlineExceeded, 'deadline exceeded'));
        cancelCall(stream);
      });
    });
    try {
      return await Promise.race([response, timeout]);
    } finally {
      cancel();
    }
  }

  /** Closes the connection and aborts all calls in progress. */
  destroy(): void {
    defer(() => {
      this.#session.destroy();
    });
  }

  #describeFailure(): string {
    if (this.#failure !== undefined) return this.#failure;
    if (this.#isOpen || this.#options.tls === undefined) return 'the connection broke';
    // In TLS 1.3, a server checks the client's certificate after the client's handshake has ended.
    return "the peer closed the connection: it may not accept this member's certificate";
  }

  #scheduleCheck(): void {
    const { clock, electionMs } = this.#options;
    this.#cancelCheck = clock.after(electionMs / checksPerTimeout, () => {
      this.#missedChecks++;
      if (this.#missedChecks >= maxSilentChecks) {
        this.#failure ??= 'the peer does not respond';
        this.destroy();
        return;
      }
      if (this.#isOpen && !this.#session.destroyed) {
        this.#session.ping((error) => {
          if (!error) this.#missedChecks = 0;
        });
      }
      this.#scheduleCheck();
    });
  }
}

const otherCaCodes = /SELF_SIGNED|^UNABLE_TO_|^CERT_SIGNATURE_FAILURE$/;

/** OpenSSL's messages span lines and name its source files, so only their reason is kept. */
function describeSocketError(error: NodeJS.ErrnoException, tls: PeerTls | undefined): string {
  if (tls?.otherCaAdvice !== undefined && otherCaCodes.test(error.code ?? ''))
    return `its certificate is from another CA. ${tls.otherCaAdvice}`;
  if (error.code === 'ERR_SSL_WRONG_VERSION_NUMBER')
    return 'it does not use TLS. Start it with https:// in its peer URLs';
  const reason = /SSL routines:[^:]*:([^:]+)/.exec(error.message)?.[1];
  if (reason !== undefined) return `TLS handshake failed: ${reason}`;
  // The error for a host name with several addresses has only a code.
  return error.message || String(error.code);
}

function openSocket(url: string, isProbe: boolean, tls: Partial<PeerTls> = {}): Socket {
  const [scheme = '', address = ''] = url.split('://', 2);
  const endpoint = scheme.startsWith('unix') ? { path: address } : hostAndPort(url);
  if (scheme !== 'https' && scheme !== 'unixs') return connectPlain(endpoint);
  const { checkCertificate, insecureSkipVerify, serverName } = tls;
  return connectTls({
    ...endpoint,
    ...('host' in endpoint && { servername: serverNameOf(endpoint.host) }),
    ...(serverName !== undefined && !isProbe && { servername: serverName }),
    ALPNProtocols: ['h2'],
    ...clientTlsOptions(tls),
    rejectUnauthorized: insecureSkipVerify !== true,
    // Verify the host name, and apply the same certificate rules as for incoming connections.
    checkServerIdentity(host: string, certificate: PeerCertificate): Error | undefined {
      const error =
        insecureSkipVerify === true ? undefined : checkIdentity(serverName ?? host, certificate);
      const reason = error ? undefined : checkCertificate?.(new X509Certificate(certificate.raw));
      return reason === undefined ? error : new Error(reason);
    },
  });
}

export interface OpenCall {
  readonly stream: ClientHttp2Stream;
  readonly response: Promise<Buffer>;
}

/** A caller may run inside a callback of nghttp2, where closing the session can hang Node.js. */
const defer = setImmediate;

export function cancelCall(stream: ClientHttp2Stream): void {
  defer(() => {
    if (!stream.destroyed) stream.close(constants.NGHTTP2_CANCEL);
  });
}

/** Adds gRPC's message prefix: a compression flag of 0 and the length. */
export function encodeGrpcFrame(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(grpcPrefixBytes + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, grpcPrefixBytes);
  return frame;
}

function readResponse(
  stream: ClientHttp2Stream,
  describeFailure: () => string,
  onData: ((chunk: Buffer) => void) | undefined,
): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let metadata: Readonly<Record<string, unknown>> = {};
  let isEnded = false;
  const response = new Promise<Buffer>((resolve, reject) => {
    const settle = (): void => {
      const status = metadata['grpc-status'];
      // The status and the end of data arrive in either order. 'close' cannot be used, because a
      // rejected stream stays open on this side.
      if (!isEnded || status === undefined) return;
      if (status === '0') resolve(Buffer.concat(chunks).subarray(grpcPrefixBytes));
      else reject(new PeerCallError(Number(status), decodeGrpcMessage(metadata['grpc-message'])));
    };
    stream.on('response', (headers) => {
      // A trailers-only response has its status in the headers.
      if (headers['grpc-status'] !== undefined) metadata = headers;
    });
    stream.on('trailers', (trailers: Readonly<Record<string, unknown>>) => {
      metadata = trailers;
      settle();
    });
    stream.on('data', onData ?? ((chunk: Buffer) => chunks.push(chunk)));
    stream.on('end', () => {
      isEnded = true;
      settle();
    });
    stream.on('error', () => undefined);
    stream.once('close', () => {
      reject(new PeerCallError(unavailable, describeFailure()));
    });
  });
  // Callers that only write do not have to await the response.
  response.catch(() => undefined);
  return response;
}

/** Decodes the percent-encoded `grpc-message` header. */
function decodeGrpcMessage(message: unknown): string {
  if (typeof message !== 'string') return '';
  try {
    return decodeURIComponent(message);
  } catch {
    return message;
  }
}
