// Limits concurrent TLS handshakes per client address.
//
// OpenSSL verifies a client's whole certificate chain synchronously, which takes 0.4 s for 100
// certificates with expensive keys, and Node.js cannot limit their number or size. A few
// connections per second could therefore block the event loop. The more certificates a client
// presents, the longer later handshakes from its address are delayed. An IPv6 /64 counts as one
// address.
import type { Server, Socket } from 'node:net';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import type { Clock } from '../time/clock.ts';
import { networkOf } from './network-of.ts';

export const maxHandshakesPerAddress = 4;
/**
 * After this time, a handshake yields its slot to waiting ones, because many distant clients may
 * share an address. It is paused until it is scheduled again.
 */
export const handshakeSlotMs = 5;
/** Limits what a client may send during the handshake. It fits a dozen typical certificates. */
export const maxHandshakeBytes = 16 * 1024;

/** The number of certificates that incurs no penalty: a leaf and a few CAs. */
export const freeCertificates = 4;
/**
 * The delay per additional certificate: ten times the cost of verifying the most expensive kind.
 */
export const penaltyPerCertificateMs = 40;
/** A lower bound on the size of a certificate that is expensive to verify. */
const minCertificateBytes = 400;
/** A handshake up to this size cannot incur a penalty, so its certificates are not counted. */
const freeHandshakeBytes = 2 * 1024;

type Client = Pick<Socket, 'remoteAddress' | 'remotePort'>;

const remoteEndpointOf = ({ remoteAddress = '', remotePort = 0 }: Client): string =>
  `${remoteAddress} ${remotePort}`;

interface ActiveHandshake {
  readonly socket: Socket;
  readonly sinceMs: number;
}

interface Network {
  /** Handshakes in progress by address and port, oldest first. */
  readonly handshakes: Map<string, ActiveHandshake>;
  blockedUntilMs: number;
}

export class HandshakeLimiter {
  readonly #clock: Clock;
  readonly #networks = new Map<string, Network>();
  readonly #onCapacity: () => void;
  readonly #onSlow: (socket: Socket) => void;
  /** The penalty already charged per socket, because a handshake can be paused several times. */
  readonly #chargedMs = new WeakMap<Socket, number>();

  /**
   * @param onCapacity Called when a waiting handshake may be able to start.
   * @param onSlow Must pause the socket until it is added again.
   */
  constructor(
    server: Server,
    clock: Clock,
    onCapacity: () => void,
    onSlow: (socket: Socket) => void,
  ) {
    this.#clock = clock;
    this.#onCapacity = onCapacity;
    this.#onSlow = onSlow;
    server.on('secureConnection', (socket: TLSSocket) => {
      // The byte count may include the first request, so count the actual certificates.
      this.#release(socket, () => chainLength(socket.getPeerCertificate(true)));
    });
    server.on('tlsClientError', ({ code }: NodeJS.ErrnoException, socket: TLSSocket) => {
      if (code === 'ERR_SSL_HTTP_REQUEST') this.#release(socket, () => 0);
    });
  }

  /**
   * Whether another handshake from this network may start. Evicts slow and oversized ones first.
   */
  hasCapacity(network: string): boolean {
    const state = this.#networks.get(network);
    if (state === undefined) return true;
    const nowMs = this.#clock.monotonic();
    for (const { socket, sinceMs } of state.handshakes.values()) {
      const isOversized = socket.bytesRead > maxHandshakeBytes;
      if (nowMs - sinceMs < handshakeSlotMs && !isOversized) continue;
      this.#release(socket);
      // A client may send its certificates and then stall.
      if (isOversized) socket.destroy();
      else this.#onSlow(socket);
    }
    return state.handshakes.size < maxHandshakesPerAddress && nowMs >= state.blockedUntilMs;
  }

  add(socket: Socket): void {
    const { remoteAddress, remotePort } = socket;
    const client = { remoteAddress, remotePort };
    const network = networkOf(remoteAddress);
    const state = this.#networks.get(network) ?? { handshakes: new Map(), blockedUntilMs: 0 };
    this.#networks.set(network, state);
    state.handshakes.set(remoteEndpointOf(client), { socket, sinceMs: this.#clock.monotonic() });
    if (this.#chargedMs.has(socket)) return;
    this.#chargedMs.set(socket, 0);
    socket.once('close', () => {
      this.#release(client);
    });
  }

  /**
   * Releases the slot and charges the penalty. `certificates` counts the presented chain. Without
   * it, the count is estimated from the bytes read.
   */
  #release(client: Client, certificates?: () => number): void {
    const network = networkOf(client.remoteAddress);
    const state = this.#networks.get(network);
    const handshake = state?.handshakes.get(remoteEndpointOf(client));
    if (state === undefined || handshake === undefined) return;
    state.handshakes.delete(remoteEndpointOf(client));
    const excessBytes = handshake.socket.bytesRead - freeHandshakeBytes;
    if (excessBytes > 0) {
      const count = certificates?.() ?? freeCertificates + excessBytes / minCertificateBytes;
      const from = Math.max(state.blockedUntilMs, this.#clock.monotonic());
      const chargedMs = this.#chargedMs.get(handshake.socket) ?? 0;
      const totalMs = Math.max(chargedMs, penaltyPerCertificateMs * (count - freeCertificates));
      state.blockedUntilMs = from + (totalMs - chargedMs);
      this.#chargedMs.set(handshake.socket, totalMs);
    }
    if (state.handshakes.size === 0) this.#removeIfIdle(network, state);
    this.#onCapacity();
  }

  #removeIfIdle(network: string, state: Network): void {
    const leftMs = state.blockedUntilMs - this.#clock.monotonic();
    const isIdle = state.handshakes.size === 0 && this.#networks.get(network) === state;
    if (leftMs <= 0 && isIdle) this.#networks.delete(network);
    else if (isIdle) {
      this.#clock.after(leftMs, () => {
        this.#removeIfIdle(network, state);
      });
    }
  }
}

/** Returns the chain length. Node.js uses `{}` for no certificate, and a root is its own issuer. */
function chainLength(first: Partial<DetailedPeerCertificate>): number {
  let count = 0;
  for (let at: typeof first | undefined = first; at?.raw !== undefined;) {
    count++;
    at = at.issuerCertificate === at ? undefined : at.issuerCertificate;
  }
  return count;
}
