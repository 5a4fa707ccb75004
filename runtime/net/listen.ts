// Listens on http, https, unix and unixs URLs, as etcd does. An address that is listed both with
// and without TLS serves both, depending on the client's first byte. `serve` receives decrypted
// connections.
import type { X509Certificate } from 'node:crypto';
import { lstatSync, rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import {
  createServer as createTlsServer,
  type SecureVersion,
  type Server as TlsServer,
  type TLSSocket,
} from 'node:tls';
import { enableTcpKeepalive } from './tcp-keepalive.ts';
import { systemClock } from '../time/clock.ts';
import { HandshakeQueue } from './handshake-queue.ts';
import { limitKeyUpdates } from './tls-key-update-limit.ts';
import { serverTlsOptions, trustIntermediateCas } from './tls-options.ts';
import { closeIfReserved } from '../process/file-descriptors.ts';
import { hostAndPort } from './host-and-port.ts';

/** TLS restrictions beyond chain validation, for both incoming and outgoing connections. */
export interface TlsRules {
  /** Colon-separated OpenSSL names of TLS 1.2 cipher suites. Defaults to those of Node.js. */
  readonly ciphers?: string;
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion;
  /**
   * Returns the reason to reject a certificate that has a valid chain, or undefined to accept it.
   */
  readonly checkCertificate?: (certificate: X509Certificate) => string | undefined;
}

export interface ListenerTls extends TlsRules {
  /** The certificate and its key, in PEM. */
  readonly cert: Uint8Array;
  readonly key: Uint8Array;
  /** The CA bundle that verifies client certificates, in PEM. */
  readonly trustedCa?: Uint8Array;
  /** Rejects clients without a certificate signed by `trustedCa`. */
  readonly clientCertAuth: boolean;
  /** Returns the certificate, key and CA bundle for a new connection, if they have been renewed. */
  readonly latest?: () => ListenerTls | undefined;
}

export interface ListenOptions {
  /** Required for https and unixs URLs. */
  readonly tls?: ListenerTls;
  /** ALPN protocols, in order of preference. */
  readonly protocols: readonly string[];
  /** The TLS handshake timeout. Defaults to 10 s. */
  readonly handshakeMs?: number;
  /** The connection limit per listen address. Excess connections are dropped immediately. */
  readonly maxConnections?: number;
  /** Accepts connections even if file descriptors are short, as Raft peers require. */
  readonly usesReserve?: boolean;
  readonly serve: (socket: Socket | TLSSocket) => void;
  readonly opened?: () => void;
  readonly closed?: () => void;
  readonly dropped?: () => void;
  /** Called when a TLS client is rejected. `from` is its host:port. */
  readonly rejected?: (from: string, reason: string) => void;
  /**
   * Called with the server name that a TLS client asked for, if the handshake ends without an alert
   * or a timeout. That is how it ends between two Node.js processes with different CAs. A client
   * without a certificate, such as a health check, causes an alert.
   */
  readonly onHandshakeFailed?: (serverName: string) => void;
}

export interface Listeners {
  /** The listen URLs, with port 0 replaced by the assigned port. */
  readonly urls: readonly string[];
  /** Stops accepting connections. */
  stop(): Promise<void>;
  /** Destroys the remaining connections. */
  destroy(): void;
}

/** How long a client may stay connected without sending its first byte. */
export const firstByteTimeoutMs = 120_000;
/** The OS silently truncates longer paths (sun_path). */
const maxSocketPathBytes = 107;

/**
 * Opens a listener for each address. On failure, none stays open.
 * @throws TypeError for an unsupported URL, or a system error such as EADDRINUSE.
 */
export async function listenTo(
  urls: readonly string[],
  options: ListenOptions,
): Promise<Listeners> {
  const sockets = new Set<Socket>();
  const track = (socket: Socket): void => {
    sockets.add(socket);
    enableTcpKeepalive(socket);
    options.opened?.();
    socket.once('close', () => {
      sockets.delete(socket);
      options.closed?.();
    });
    socket.on('error', () => undefined); // The client disconnected, and 'close' follows.
  };
  const secure = options.tls && tlsServer(options.tls, options);
  const servers = new Map<string, Server>();
  const stop = () => Promise.all([...servers.values()].map(closed)).then(() => undefined);
  try {
    for (const target of groupByAddress(urls)) {
      const accept = acceptor(target, secure, options.serve);
      const server = createServer({ noDelay: true }, (socket) => {
        if (options.usesReserve !== true && closeIfReserved(socket)) {
          options.dropped?.();
          return;
        }
        track(socket);
        accept(socket);
      });
      if (options.maxConnections !== undefined) server.maxConnections = options.maxConnections;
      server.on('drop', () => options.dropped?.());
      await bind(server, target);
      for (const url of target.urls) servers.set(url, server);
    }
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    urls: urls.map((url) => boundUrl(url, servers.get(url))),
    stop,
    destroy() {
      for (const socket of sockets) socket.destroy();
    },
  };
}

type Accept = (socket: Socket) => void;

function acceptor(
  { urls, isPlain, isTls }: Target,
  secure: TlsServer | undefined,
  plain: Accept,
): Accept {
  if (!isTls) return plain;
  if (!secure) throw new TypeError(`${urls.join()}: needs a certificate and its key`);
  const encrypted: Accept = (socket) => secure.emit('connection', socket);
  return isPlain ? byFirstByte(encrypted, plain) : encrypted;
}

const tlsHandshakeByte = 0x16;

const byFirstByte =
  (encrypted: Accept, plain: Accept): Accept =>
  (socket) => {
    socket.setTimeout(firstByteTimeoutMs, () => socket.destroy());
    socket.once('readable', () => {
      const chunk: unknown = socket.read();
      if (!Buffer.isBuffer(chunk)) return; // The socket is closing.
      socket.setTimeout(0);
      socket.unshift(chunk);
      if (chunk[0] === tlsHandshakeByte) encrypted(socket);
      else plain(socket);
    });
  };

/** Creates a TLS server that is handed its connections and never listens itself. */
function tlsServer(tls: ListenerTls, options: ListenOptions): TlsServer {
  const { protocols, serve, rejected, onHandshakeFailed, handshakeMs } = options;
  // `socket.servername` is set only by a handshake that succeeds.
  const requestedNames = new WeakMap<TLSSocket, string>();
  function recordName(this: TLSSocket, name: string, done: (error: null) => void): void {
    requestedNames.set(this, name);
    done(null);
  }
  const { trustedCa, checkCertificate } = tls;
  const server = createTlsServer({
    ...serverTlsOptions({ ...tls, ca: trustedCa }),
    requestCert: trustedCa !== undefined,
    rejectUnauthorized: tls.clientCertAuth,
    ALPNProtocols: [...protocols],
    ...(onHandshakeFailed && { SNICallback: recordName }),
  });
  if (trustedCa !== undefined) trustIntermediateCas(server);
  limitKeyUpdates(server);
  new HandshakeQueue(server, systemClock, firstByteTimeoutMs, handshakeMs);
  let inUse = tls;
  server.prependListener('connection', () => {
    const latest = tls.latest?.() ?? tls;
    if (latest === inUse) return;
    inUse = latest;
    server.setSecureContext(serverTlsOptions({ ...latest, ca: latest.trustedCa }));
    if (trustedCa !== undefined) trustIntermediateCas(server);
  });
  server.on('tlsClientError', (error, socket) => {
    rejected?.(formatRemoteAddress(socket), error.message);
    const serverName = requestedNames.get(socket);
    const isTlsError = 'code' in error && /^ERR_(?:SSL|TLS)_/.test(String(error.code));
    if (serverName !== undefined && !isTlsError) onHandshakeFailed?.(serverName);
    socket.destroy(); // Node.js does not close the socket after a handshake timeout.
  });
  server.on('secureConnection', (socket) => {
    socket.on('error', () => undefined);
    const certificate = checkCertificate && socket.getPeerX509Certificate();
    const reason = certificate && checkCertificate(certificate);
    if (reason === undefined) {
      serve(socket);
      return;
    }
    rejected?.(formatRemoteAddress(socket), reason);
    socket.destroy();
  });
  return server;
}

const formatRemoteAddress = ({ remoteAddress = '', remotePort = 0 }: Socket): string =>
  remoteAddress.includes(':')
    ? `[${remoteAddress}]:${remotePort}`
    : `${remoteAddress}:${remotePort}`;

/** A listen address and the URLs that refer to it. */
interface Target {
  readonly urls: readonly string[];
  readonly isPlain: boolean;
  readonly isTls: boolean;
  readonly path?: string;
  readonly host?: string;
  readonly port?: number;
}

function groupByAddress(urls: readonly string[]): Target[] {
  const byAddress = new Map<string, Target>();
  for (const url of urls) {
    const [scheme = '', address = ''] = url.split('://', 2);
    const key = /:0\/?$/.test(address) ? url : address; // Each URL with port 0 gets its own port.
    const isTls = scheme === 'https' || scheme === 'unixs';
    const other = byAddress.get(key);
    byAddress.set(key, {
      ...parseListenAddress(url),
      urls: [...(other?.urls ?? []), url],
      isTls: isTls || other?.isTls === true,
      isPlain: !isTls || other?.isPlain === true,
    });
  }
  return [...byAddress.values()];
}

function parseListenAddress(url: string): Pick<Target, 'path' | 'host' | 'port'> {
  const path = /^unixs?:\/\/(.+)$/.exec(url)?.[1];
  if (path !== undefined) {
    if (Buffer.byteLength(path) > maxSocketPathBytes)
      throw new TypeError(`${url}: the path of a socket has at most ${maxSocketPathBytes} bytes`);
    return { path };
  }
  const { protocol, pathname } = new URL(url);
  if ((protocol !== 'http:' && protocol !== 'https:') || pathname !== '/')
    throw new TypeError(`${url}: not a URL to listen on (http, https, unix, unixs; no path)`);
  return hostAndPort(url);
}

async function bind(server: Server, { path, host, port }: Target): Promise<void> {
  if (path !== undefined) await removeStaleSocket(path);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(path === undefined ? { host, port } : { path }, resolve);
  });
}

/** Removes a socket file left by a killed process. The bind then fails if another server has it. */
async function removeStaleSocket(path: string): Promise<void> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() !== true) return;
  const isStale = await new Promise<boolean>((resolve) => {
    const socket = connect(path, () => {
      socket.destroy();
      resolve(false);
    });
    socket.once('error', ({ code }: NodeJS.ErrnoException) => {
      resolve(code === 'ECONNREFUSED');
    });
  });
  if (isStale) rmSync(path, { force: true });
}

const closed = (server: Server): Promise<void> =>
  new Promise((resolve) => {
    server.close(() => {
      resolve();
    });
  });

function boundUrl(url: string, server: Server | undefined): string {
  const address = server?.address();
  if (typeof address !== 'object' || address === null) return url;
  const { protocol, hostname } = new URL(url);
  return `${protocol}//${hostname}:${address.port}`;
}
