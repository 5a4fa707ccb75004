// Connection: one HTTP/2 connection to a peer, and gRPC calls on it. It is open, or over for good: who has accepted it and
// says nothing is given up like one who hangs up, so that whoever keeps the link dials anew. node:http2 is used as it is,
// since grpc-js waits for a handshake for ever.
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

/** PEM. */
export interface PeerTls extends TlsRules {
  readonly cert: Buffer;
  readonly key: Buffer;
  /** Whom to trust; absent: the system's roots. */
  readonly ca?: Buffer;
  /** etcd's --peer-auto-tls: certificates made by each for itself encrypt, and prove nothing. */
  readonly trustsAnyone?: boolean;
}

export interface ConnectionParts {
  readonly url: string;
  readonly tls: PeerTls | undefined;
  readonly clock: Clock;
  /** Twice in this time the other side has to say something, or to answer the first time. */
  readonly patienceMs: number;
}

/** gRPC's status of a call that failed; 14 (unavailable) when the connection broke. */
export class CallFailure extends Error {
  readonly status: number;

  constructor(status: number, details: string) {
    super(details);
    this.name = 'CallFailure';
    this.status = status;
  }
}

export const unavailable = 14;
const deadlineExceeded = 4;

/** Looks at the connection come twice in its patience; a process that was held up itself counts one look, not its time. */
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
    // What went wrong is told to the calls; a closed connection says it all.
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

  /** A call: the messages written to its stream (see frameOf), and the one answer. Rejects with CallFailure. */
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

  /** One message, one answer. */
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
        reject(new CallFailure(deadlineExceeded, 'no answer in time'));
        cancelCall(stream);
      });
    });
    try {
      return await Promise.race([answer, late]);
    } finally {
      cancel();
    }
  }

  /** Whatever is under way. */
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
    // The other side must be who it says, and welcome by the same rules as those who come here.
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

/** Node 20 loops for ever in a session that is ended while it hands out what it has read. */
const soon = setImmediate;

export function cancelCall(stream: ClientHttp2Stream): void {
  soon(() => {
    if (!stream.destroyed) stream.close(constants.NGHTTP2_CANCEL);
  });
}

/** A message as gRPC puts it on a stream: not compressed, its length, its bytes. */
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
      // Either may come first. A stream that is refused stays open on this side.
      if (!isEnded || status === undefined) return;
      if (status === '0') resolve(Buffer.concat(chunks).subarray(prefixBytes));
      else reject(new CallFailure(Number(status), detailsOf(told['grpc-message'])));
    };
    stream.on('response', (headers) => {
      // A refusal has its status here; else it comes in the trailers.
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
  // Who only writes need not listen.
  answer.catch(() => undefined);
  return answer;
}

/** Percent-encoded, as gRPC sends it. */
function detailsOf(message: unknown): string {
  if (typeof message !== 'string') return '';
  try {
    return decodeURIComponent(message);
  } catch {
    return message;
  }
}
