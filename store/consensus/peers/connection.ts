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
import type { Clock } from '../../../runtime/clock.js';
import type { TlsRules } from '../../../runtime/net/listen.js';
import { clientTlsOptions, serverNameOf } from '../../../runtime/net/tls-options.js';

/** Certificates and keys are PEM-encoded. */
export interface PeerTls extends TlsRules {
  readonly cert: Buffer;
  readonly key: Buffer;
  /** The CA bundle that verifies peers. Defaults to the system's roots. */
  readonly ca?: Buffer;
  /** Skips verification for etcd's --peer-auto-tls, whose self-signed certificates only encrypt. */
  readonly trustsAnyone?: boolean;
}

export interface ConnectionParts {
  readonly url: string;
  readonly tls: PeerTls | undefined;
  readonly clock: Clock;
  /** The time allowed for the handshake. An open connection may be silent for twice as long. */
  readonly patienceMs: number;
}

/** A failed gRPC call. The status is 14 (UNAVAILABLE) if the connection broke. */
export class CallFailure extends Error {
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
const looksPerPatience = 2;
const looksUntilOpen = looksPerPatience;
const looksOfSilence = 2 * looksPerPatience;

const sessionMemoryMb = 4096;
const prefixBytes = 5;

export class Connection {
  readonly #session: ClientHttp2Session;
  readonly #parts: ConnectionParts;
  #isOpen = false;
  #looksSinceHeard = 0;
  #cancelLook: () => void = () => undefined;

  constructor(parts: ConnectionParts) {
    const { url, tls } = parts;
    const authority = url.startsWith('unix') ? 'http://localhost' : url;
    this.#parts = parts;
    this.#session = connect(authority, {
      maxSessionMemory: sessionMemoryMb,
      createConnection: () => socketTo(url, tls),
    });
    // Errors are reported through the calls, which fail when the connection closes.
    this.#session.on('error', () => undefined);
    this.#session.once('remoteSettings', () => {
      this.#isOpen = true;
      this.#looksSinceHeard = 0;
    });
    this.#session.once('close', () => {
      this.#cancelLook();
    });
    this.#lookLater();
  }

  /**
   * Starts a client-streaming call. Write messages to `stream` with `encodeGrpcFrame`. The response
   * rejects with PeerCallError.
   */
  open(path: string, headers: Readonly<Record<string, string>>): OpenCall {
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
    return { stream, answer: answerOn(stream) };
  }

  /** Makes a unary call. */
  async ask(
    path: string,
    headers: Readonly<Record<string, string>>,
    request: Uint8Array,
    timeoutMs: number,
  ): Promise<Buffer> {
    const { stream, answer } = this.open(path, headers);
    stream.end(frameOf(request));
    let cancel: () => void = () => undefined;
    const late = new Promise<never>((_, reject) => {
      cancel = this.#parts.clock.after(timeoutMs, () => {
        reject(new CallFailure(deadlineExceeded, 'deadline exceeded'));
        cancelCall(stream);
      });
    });
    try {
      return await Promise.race([answer, late]);
    } finally {
      cancel();
    }
  }

  /** Closes the connection and aborts all calls in progress. */
  destroy(): void {
    soon(() => {
      this.#session.destroy();
    });
  }

  #lookLater(): void {
    const { clock, patienceMs } = this.#parts;
    this.#cancelLook = clock.after(patienceMs / looksPerPatience, () => {
      this.#looksSinceHeard++;
      if (this.#looksSinceHeard >= (this.#isOpen ? looksOfSilence : looksUntilOpen)) {
        this.destroy();
        return;
      }
      if (this.#isOpen && !this.#session.destroyed) {
        this.#session.ping((error) => {
          if (!error) this.#looksSinceHeard = 0;
        });
      }
      this.#lookLater();
    });
  }
}

function socketTo(url: string, tls: Partial<PeerTls> = {}): Socket {
  const [scheme = '', address = ''] = url.split('://', 2);
  const place = scheme.startsWith('unix') ? { path: address } : hostAndPort(new URL(url));
  if (scheme !== 'https' && scheme !== 'unixs') return connectPlain(place);
  const { refusal, trustsAnyone } = tls;
  return connectTls({
    ...place,
    ...('host' in place && { servername: serverNameOf(place.host) }),
    ALPNProtocols: ['h2'],
    ...clientTlsOptions(tls),
    rejectUnauthorized: trustsAnyone !== true,
    // Verify the host name, and apply the same certificate rules as for incoming connections.
    checkServerIdentity(host: string, certificate: PeerCertificate): Error | undefined {
      const error = trustsAnyone === true ? undefined : checkIdentity(host, certificate);
      const why = error ? undefined : refusal?.(new X509Certificate(certificate.raw));
      return why === undefined ? error : new Error(why);
    },
  });
}

function hostAndPort({ protocol, hostname, port }: URL): { host: string; port: number } {
  const host = hostname.replace(/^\[(.*)\]$/, '$1');
  return { host, port: port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port) };
}

export interface OpenCall {
  readonly stream: ClientHttp2Stream;
  readonly answer: Promise<Buffer>;
}

/** Node.js 20 loops forever if a session is closed while it is delivering data. */
const soon = setImmediate;

export function cancelCall(stream: ClientHttp2Stream): void {
  soon(() => {
    if (!stream.destroyed) stream.close(constants.NGHTTP2_CANCEL);
  });
}

/** Adds gRPC's message prefix: a compression flag of 0 and the length. */
export function frameOf(message: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(prefixBytes + message.length);
  frame[0] = 0;
  frame.writeUInt32BE(message.length, 1);
  frame.set(message, prefixBytes);
  return frame;
}

function answerOn(stream: ClientHttp2Stream): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let told: Readonly<Record<string, unknown>> = {};
  let isEnded = false;
  const answer = new Promise<Buffer>((resolve, reject) => {
    const settle = (): void => {
      const status = told['grpc-status'];
      // The status and the end of data arrive in either order. 'close' cannot be used, because a
      // rejected stream stays open on this side.
      if (!isEnded || status === undefined) return;
      if (status === '0') resolve(Buffer.concat(chunks).subarray(prefixBytes));
      else reject(new CallFailure(Number(status), detailsOf(told['grpc-message'])));
    };
    stream.on('response', (headers) => {
      // A trailers-only response has its status in the headers.
      if (headers['grpc-status'] !== undefined) told = headers;
    });
    stream.on('trailers', (trailers: Readonly<Record<string, unknown>>) => {
      told = trailers;
      settle();
    });
    stream.on('data', (chunk: Buffer) => chunks.push(chunk));
    stream.on('end', () => {
      isEnded = true;
      settle();
    });
    stream.on('error', () => undefined);
    stream.once('close', () => {
      reject(new CallFailure(unavailable, 'the connection broke'));
    });
  });
  // Callers that only write do not have to await the response.
  answer.catch(() => undefined);
  return answer;
}

/** Decodes the percent-encoded `grpc-message` header. */
function detailsOf(message: unknown): string {
  if (typeof message !== 'string') return '';
  try {
    return decodeURIComponent(message);
  } catch {
    return message;
  }
}
