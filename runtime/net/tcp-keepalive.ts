// Enables TCP keepalive to detect clients that vanish after a power or network failure. An idle
// watch would otherwise hold its resources forever. The probes also keep the connection alive in
// routers, some of which drop idle ones after four minutes.
import type { Socket } from 'node:net';

const silentMs = 120_000;
/**
 * The interval and count apply from Node.js 26.4. Older versions send ten probes, one second apart.
 */
const askAgainMs = 15_000;
const asksMax = 8;

interface Asking {
  setKeepAlive(isOn: boolean, silentMs: number, askAgainMs: number, asksMax: number): unknown;
}

export function askWhenSilent(socket: Socket): void {
  // Safe because older versions ignore the extra arguments, which our type definitions lack.
  (socket as Asking).setKeepAlive(true, silentMs, askAgainMs, asksMax);
}
