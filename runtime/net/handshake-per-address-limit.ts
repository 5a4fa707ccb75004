// Limits concurrent TLS handshakes per client address.
//
// OpenSSL verifies a client's whole certificate chain synchronously, which takes 0.4 s for 100
// certificates with expensive keys, and Node.js cannot limit their number or size. A few
// connections per second could therefore block the event loop. The more certificates a client
// presents, the longer later handshakes from its address are delayed. An IPv6 /64 counts as one
// address.
import type { Server, Socket } from 'node:net';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import type { Clock } from '../clock.js';

export const greetersMax = 4;
/**
 * After this time, a handshake yields its slot to waiting ones, because many distant clients may
 * share an address. It is paused until it is scheduled again, and times out after 10 s.
 */
export const patienceMs = 5;
/** Limits what a client may send during the handshake. It fits a dozen typical certificates. */
export const greetingBytesMax = 16 * 1024;

/** The number of certificates that incurs no penalty: a leaf and a few CAs. */
export const usualCertificates = 4;
/**
 * The delay per additional certificate: ten times the cost of verifying the most expensive kind.
 */
export const restMs = 40;
/** A lower bound on the size of a certificate that is expensive to verify. */
const certificateBytesMin = 400;
/** A handshake up to this size cannot incur a penalty, so its certificates are not counted. */
const usualBytes = 2 * 1024;

type Client = Pick<Socket, 'remoteAddress' | 'remotePort'>;

const keyOf = ({ remoteAddress = '', remotePort = 0 }: Client): string =>
  `${remoteAddress} ${remotePort}`;

interface Greeter {
  readonly socket: Socket;
  readonly sinceMs: number;
}

interface Network {
  /** Handshakes in progress by address and port, oldest first. */
  readonly greeters: Map<string, Greeter>;
  restsUntilMs: number;
}

export class Greeters {
  readonly #clock: Clock;
  readonly #networks = new Map<string, Network>();
  readonly #onRoom: () => void;
  readonly #onLate: (socket: Socket) => void;
  /** The penalty already charged per socket, because a handshake can be paused several times. */
  readonly #restedMs = new WeakMap<Socket, number>();

  /**
   * @param onCapacity Called when a waiting handshake may be able to start.
   * @param onSlow Must pause the socket until it is added again.
   */
  constructor(server: Server, clock: Clock, onRoom: () => void, onLate: (socket: Socket) => void) {
    this.#clock = clock;
    this.#onRoom = onRoom;
    this.#onLate = onLate;
    server.on('secureConnection', (socket: TLSSocket) => {
      // The byte count may include the first request, so count the actual certificates.
      this.#end(socket, () => countOf(socket.getPeerCertificate(true)));
    });
    server.on('tlsClientError', ({ code }: NodeJS.ErrnoException, socket: TLSSocket) => {
      if (code === 'ERR_SSL_HTTP_REQUEST') this.#end(socket, () => 0);
    });
  }

  /**
   * Whether another handshake from this network may start. Evicts slow and oversized ones first.
   */
  hasRoom(network: string): boolean {
    const known = this.#networks.get(network);
    if (known === undefined) return true;
    const nowMs = this.#clock.monotonic();
    for (const { socket, sinceMs } of known.greeters.values()) {
      const saysTooMuch = socket.bytesRead > greetingBytesMax;
      if (nowMs - sinceMs < patienceMs && !saysTooMuch) continue;
      this.#end(socket);
      // A client may send its certificates and then stall.
      if (saysTooMuch) socket.destroy();
      else this.#onLate(socket);
    }
    return known.greeters.size < greetersMax && nowMs >= known.restsUntilMs;
  }

  add(socket: Socket): void {
    const { remoteAddress, remotePort } = socket;
    const client = { remoteAddress, remotePort };
    const network = networkOf(remoteAddress);
    const known = this.#networks.get(network) ?? { greeters: new Map(), restsUntilMs: 0 };
    this.#networks.set(network, known);
    known.greeters.set(keyOf(client), { socket, sinceMs: this.#clock.monotonic() });
    if (this.#restedMs.has(socket)) return;
    this.#restedMs.set(socket, 0);
    socket.once('close', () => {
      this.#end(client);
    });
  }

  /**
   * Releases the slot and charges the penalty. `certificates` counts the presented chain. Without
   * it, the count is estimated from the bytes read.
   */
  #end(client: Client, certificates?: () => number): void {
    const network = networkOf(client.remoteAddress);
    const known = this.#networks.get(network);
    const greeter = known?.greeters.get(keyOf(client));
    if (known === undefined || greeter === undefined) return;
    known.greeters.delete(keyOf(client));
    const moreBytes = greeter.socket.bytesRead - usualBytes;
    if (moreBytes > 0) {
      const count = certificates?.() ?? usualCertificates + moreBytes / certificateBytesMin;
      const from = Math.max(known.restsUntilMs, this.#clock.monotonic());
      const restedMs = this.#restedMs.get(greeter.socket) ?? 0;
      const allMs = Math.max(restedMs, restMs * (count - usualCertificates));
      known.restsUntilMs = from + (allMs - restedMs);
      this.#restedMs.set(greeter.socket, allMs);
    }
    if (known.greeters.size === 0) this.#forget(network, known);
    this.#onRoom();
  }

  #forget(network: string, known: Network): void {
    const leftMs = known.restsUntilMs - this.#clock.monotonic();
    const isIdle = known.greeters.size === 0 && this.#networks.get(network) === known;
    if (leftMs <= 0 && isIdle) this.#networks.delete(network);
    else if (isIdle) {
      this.#clock.after(leftMs, () => {
        this.#forget(network, known);
      });
    }
  }
}

/** Returns an IPv4 address unchanged, and the /64 prefix of an IPv6 address. */
export function networkOf(address = ''): string {
  if (!address.includes(':') || address.includes('.')) return address;
  const [first = [], last = []] = address.split('::').map((half) => half.split(':'));
  const zeros = Array<string>(Math.max(0, 8 - first.length - last.length)).fill('0');
  return [...first, ...zeros, ...last].slice(0, 4).join(':');
}

/** Returns the chain length. Node.js uses `{}` for no certificate, and a root is its own issuer. */
function countOf(first: Partial<DetailedPeerCertificate>): number {
  let count = 0;
  for (let at: typeof first | undefined = first; at?.raw !== undefined;) {
    count++;
    at = at.issuerCertificate === at ? undefined : at.issuerCertificate;
  }
  return count;
}
