// Clients that vanish without a word: a machine without power, a network that is gone. Of one that waits for something that seldom
// happens nobody would ever know, and its watch and its place would be kept. So the system asks those that say nothing whether they
// are there; that also keeps routers in between from forgetting them, which some do after four minutes.
import type { Socket } from 'node:net';

const silentMs = 120_000;
/** From Node 26.4 on; the others ask ten times, a second apart. */
const askAgainMs = 15_000;
const asksMax = 8;

interface Asking {
  setKeepAlive(isOn: boolean, silentMs: number, askAgainMs: number, asksMax: number): unknown;
}

export function askWhenSilent(socket: Socket): void {
  (socket as Asking).setKeepAlive(true, silentMs, askAgainMs, asksMax); // as: the types are those of the oldest Node
}
