// Greeters: whose TLS handshakes are under way, by address. OpenSSL checks all certificates that a client shows at once, a hundred with keys
// that are dear to check in 0.4 s, and Node can limit neither their number nor their length: anybody could keep everybody waiting with a few
// connections a second. So a few of one address shake hands at a time, and the more certificates one of them shows, the longer the next ones
// of that address wait. Whoever has one address of IPv6 has 2^64 of them: they are one here.
import type { Server, Socket } from 'node:net';
import type { DetailedPeerCertificate, TLSSocket } from 'node:tls';
import type { Clock } from '../clock.js';

export const greetersMax = 4;
/**
 * Who takes longer makes room for others who wait: many may have one address, and be far away. What he says is read when it is his turn
 * again. After 10 s the server gives him up.
 */
export const patienceMs = 5;
/** All that a client sends until then: a dozen certificates with usual keys. */
export const greetingBytesMax = 16 * 1024;

/** Anybody may show so many: his own, and those of a few authorities. */
export const usualCertificates = 4;
/** For each one more: ten times what the dearest take. */
export const restMs = 40;
/** Of those that are dear to check none is shorter. */
const certificateBytesMin = 400;
/** Who sends no more has shown no more than the usual ones. It takes a while to count them. */
const usualBytes = 2 * 1024;

type Client = Pick<Socket, 'remoteAddress' | 'remotePort'>;

const keyOf = ({ remoteAddress = '', remotePort = 0 }: Client): string =>
  `${remoteAddress} ${remotePort}`;

interface Greeter {
  readonly socket: Socket;
  readonly sinceMs: number;
}

interface Network {
  /** By address and port; the oldest first. */
  readonly greeters: Map<string, Greeter>;
  restsUntilMs: number;
}

export class Greeters {
  readonly #clock: Clock;
  readonly #networks = new Map<string, Network>();
  readonly #onRoom: () => void;
  readonly #onLate: (socket: Socket) => void;
  /** For how long others have waited for what somebody has shown: he may be stopped several times. */
  readonly #restedMs = new WeakMap<Socket, number>();

  /** `onRoom`: somebody who had to wait may begin now. `onLate`: he is to be read no further until he is added again. */
  constructor(server: Server, clock: Clock, onRoom: () => void, onLate: (socket: Socket) => void) {
    this.#clock = clock;
    this.#onRoom = onRoom;
    this.#onLate = onLate;
    server.on('secureConnection', (socket: TLSSocket) => {
      // His first request may have come together with the end of his greeting.
      this.#end(socket, () => countOf(socket.getPeerCertificate(true)));
    });
    server.on('tlsClientError', ({ code }: NodeJS.ErrnoException, socket: TLSSocket) => {
      if (code === 'ERR_SSL_HTTP_REQUEST') this.#end(socket, () => 0);
    });
  }

  /** Whether one more of this network may begin. */
  hasRoom(network: string): boolean {
    const known = this.#networks.get(network);
    if (known === undefined) return true;
    const nowMs = this.#clock.monotonic();
    for (const { socket, sinceMs } of known.greeters.values()) {
      const saysTooMuch = socket.bytesRead > greetingBytesMax;
      if (nowMs - sinceMs < patienceMs && !saysTooMuch) continue;
      this.#end(socket);
      // Some show their certificates and say nothing more.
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

  /** `certificates`: that he has shown, if he has come that far. */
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

/** Of IPv6 the first half, as the system writes it. */
export function networkOf(address = ''): string {
  if (!address.includes(':') || address.includes('.')) return address;
  const [first = [], last = []] = address.split('::').map((half) => half.split(':'));
  const zeros = Array<string>(Math.max(0, 8 - first.length - last.length)).fill('0');
  return [...first, ...zeros, ...last].slice(0, 4).join(':');
}

/** Node gives an object without members where there is none, and the last one as its own issuer. */
function countOf(first: Partial<DetailedPeerCertificate>): number {
  let count = 0;
  for (let at: typeof first | undefined = first; at?.raw !== undefined;) {
    count++;
    at = at.issuerCertificate === at ? undefined : at.issuerCertificate;
  }
  return count;
}
