// Listens where URLs say: http and https, and for socket files etcd's unix and unixs. An address that is named both plain
// and with TLS serves both: the client's first byte says which. What reaches `serve` is a connection in the clear.
import type { X509Certificate } from 'node:crypto';
import { lstatSync, rmSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import {
  createServer as createTlsServer,
  type SecureVersion,
  type Server as TlsServer,
  type TLSSocket,
} from 'node:tls';
import { askWhenSilent } from './tcp-keepalive.js';
import { systemClock } from '../clock.js';
import { Handshakes } from './handshake-queue.js';
import { limitKeyChanges } from './tls-key-update-limit.js';
import { serverTlsOptions, trustIntermediateCas } from './tls-options.js';

/** What may be asked of a connection beyond a valid certificate, in either direction. */
export interface TlsRules {
  /** OpenSSL's names for TLS 1.2, separated by colons; absent: Node's choice. */
  readonly ciphers?: string;
  readonly minVersion?: SecureVersion;
  readonly maxVersion?: SecureVersion;
  /** Why a certificate is not welcome although an authority signed it; undefined: it is. */
  readonly refusal?: (certificate: X509Certificate) => string | undefined;
}

export interface ListenerTls extends TlsRules {
  /** PEM. */
  readonly cert: Uint8Array;
  readonly key: Uint8Array;
  /** PEM: who signs clients' certificates. */
  readonly trustedCa?: Uint8Array;
  /** Refuse clients without a certificate of `trustedCa`. */
  readonly clientCertAuth: boolean;
}

export interface ListenParts {
  /** For https and unixs. */
  readonly tls?: ListenerTls;
  /** ALPN, the best first. */
  readonly protocols: readonly string[];
  /** A TLS client that takes longer is cut off. Default 10 s. */
  readonly handshakeMs?: number;
  /** Of each address; more are refused at once. */
  readonly connectionsMax?: number;
  readonly serve: (socket: Socket | TLSSocket) => void;
  readonly opened?: () => void;
  readonly closed?: () => void;
  readonly dropped?: () => void;
  /** A TLS client was not let in. `from`: host:port. */
  readonly rejected?: (from: string, why: string) => void;
}

export interface Listening {
  /** As given, with the ports that were taken when 0 was asked for. */
  readonly urls: readonly string[];
  /** No new connections. */
  stop(): Promise<void>;
  /** Cuts those that are left. */
  destroy(): void;
}

/** A client that says nothing is not kept longer. */
export const firstBytesMs = 120_000;
/** The system cuts longer paths without a word (sun_path). */
const socketPathBytesMax = 107;

/** Errors: TypeError for a URL that cannot be listened on, or what the system says (EADDRINUSE); then nothing is open. */
export async function listenTo(urls: readonly string[], parts: ListenParts): Promise<Listening> {
  const sockets = new Set<Socket>();
  const take = (socket: Socket): void => {
    sockets.add(socket);
    askWhenSilent(socket);
    parts.opened?.();
    socket.once('close', () => {
      sockets.delete(socket);
      parts.closed?.();
    });
    socket.on('error', () => undefined); // a client that went away; 'close' follows
  };
  const secure = parts.tls && tlsServer(parts.tls, parts);
  const servers = new Map<string, Server>();
  const stop = () => Promise.all([...servers.values()].map(closed)).then(() => undefined);
  try {
    for (const target of targetsOf(urls)) {
      const accept = acceptor(target, secure, parts.serve);
      const server = createServer({ noDelay: true }, (socket) => {
        take(socket);
        accept(socket);
      });
      if (parts.connectionsMax !== undefined) server.maxConnections = parts.connectionsMax;
      server.on('drop', () => parts.dropped?.());
      await bind(server, target);
      for (const url of target.urls) servers.set(url, server);
    }
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    urls: urls.map((url) => urlOf(url, servers.get(url))),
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

/** Of a TLS record that begins a handshake. */
const handshake = 0x16;

const byFirstByte =
  (encrypted: Accept, plain: Accept): Accept =>
  (socket) => {
    socket.setTimeout(firstBytesMs, () => socket.destroy());
    socket.once('readable', () => {
      const chunk: unknown = socket.read();
      if (!Buffer.isBuffer(chunk)) return; // it closes
      socket.setTimeout(0);
      socket.unshift(chunk);
      if (chunk[0] === handshake) encrypted(socket);
      else plain(socket);
    });
  };

/** Is given connections, never listens. */
function tlsServer(tls: ListenerTls, parts: ListenParts): TlsServer {
  const { protocols, serve, rejected, handshakeMs = 10_000 } = parts;
  const { trustedCa, refusal } = tls;
  const server = createTlsServer({
    ...serverTlsOptions({ ...tls, ca: trustedCa }),
    requestCert: trustedCa !== undefined,
    rejectUnauthorized: tls.clientCertAuth,
    handshakeTimeout: handshakeMs,
    ALPNProtocols: [...protocols],
  });
  if (trustedCa !== undefined) trustIntermediateCas(server);
  limitKeyChanges(server);
  new Handshakes(server, systemClock, firstBytesMs);
  server.on('tlsClientError', (error, socket) => {
    rejected?.(remoteOf(socket), error.message);
    socket.destroy(); // Node leaves who takes too long to us
  });
  server.on('secureConnection', (socket) => {
    socket.on('error', () => undefined);
    const certificate = refusal && socket.getPeerX509Certificate();
    const why = certificate && refusal(certificate);
    if (why === undefined) {
      serve(socket);
      return;
    }
    rejected?.(remoteOf(socket), why);
    socket.destroy();
  });
  return server;
}

const remoteOf = ({ remoteAddress = '', remotePort = 0 }: Socket): string =>
  remoteAddress.includes(':')
    ? `[${remoteAddress}]:${remotePort}`
    : `${remoteAddress}:${remotePort}`;

/** An address, and the URLs that name it. */
interface Target {
  readonly urls: readonly string[];
  readonly isPlain: boolean;
  readonly isTls: boolean;
  readonly path?: string;
  readonly host?: string;
  readonly port?: number;
}

function targetsOf(urls: readonly string[]): Target[] {
  const byAddress = new Map<string, Target>();
  for (const url of urls) {
    const [scheme = '', address = ''] = url.split('://', 2);
    const key = /:0\/?$/.test(address) ? url : address; // 0: another port each time
    const isTls = scheme === 'https' || scheme === 'unixs';
    const other = byAddress.get(key);
    byAddress.set(key, {
      ...placeOf(url),
      urls: [...(other?.urls ?? []), url],
      isTls: isTls || other?.isTls === true,
      isPlain: !isTls || other?.isPlain === true,
    });
  }
  return [...byAddress.values()];
}

function placeOf(url: string): Pick<Target, 'path' | 'host' | 'port'> {
  const path = /^unixs?:\/\/(.+)$/.exec(url)?.[1];
  if (path !== undefined) {
    if (Buffer.byteLength(path) > socketPathBytesMax)
      throw new TypeError(`${url}: the path of a socket has at most ${socketPathBytesMax} bytes`);
    return { path };
  }
  const { protocol, hostname, port, pathname } = new URL(url);
  if ((protocol !== 'http:' && protocol !== 'https:') || pathname !== '/')
    throw new TypeError(`${url}: not a URL to listen on (http, https, unix, unixs; no path)`);
  const host = hostname.replace(/^\[(.*)\]$/, '$1');
  return { host, port: port === '' ? (protocol === 'https:' ? 443 : 80) : Number(port) };
}

async function bind(server: Server, { path, host, port }: Target): Promise<void> {
  if (path !== undefined) removeSocket(path);
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject);
    server.listen(path === undefined ? { host, port } : { path }, resolve);
  });
}

/** What a killed process left; the lock of the data folder tells whether it lives. */
function removeSocket(path: string): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSocket() === true) rmSync(path);
}

const closed = (server: Server): Promise<void> =>
  new Promise((resolve) => {
    server.close(() => {
      resolve();
    });
  });

function urlOf(url: string, server: Server | undefined): string {
  const address = server?.address();
  if (typeof address !== 'object' || address === null) return url;
  const { protocol, hostname } = new URL(url);
  return `${protocol}//${hostname}:${address.port}`;
}
