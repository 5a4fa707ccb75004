// Enables TCP keepalive to detect clients that vanish after a power or network failure. An idle
// watch would otherwise hold its resources forever. The probes also keep the connection alive in
// routers, some of which drop idle ones after four minutes.
import type { Socket } from 'node:net';

const idleMs = 120_000;
/**
 * The interval and count apply from Node.js 26.4. Older versions send ten probes, one second apart.
 */
const probeIntervalMs = 15_000;
const maxProbes = 8;

interface KeepAliveSocket {
  setKeepAlive(isOn: boolean, idleMs: number, probeIntervalMs: number, maxProbes: number): unknown;
}

export function enableTcpKeepalive(socket: Socket): void {
  // Safe because older versions ignore the extra arguments, which our type definitions lack.
  (socket as KeepAliveSocket).setKeepAlive(true, idleMs, probeIntervalMs, maxProbes);
}
