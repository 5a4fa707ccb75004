// Enables TCP keepalive to detect clients that vanish after a power or network failure. An idle
// watch would otherwise hold its resources forever. The probes also keep the connection alive in
// routers, some of which drop idle ones after four minutes.
import type { Socket } from 'node:net';

const idleMs = 120_000;
const probeIntervalMs = 15_000;
const maxProbes = 8;

export function enableTcpKeepalive(socket: Socket): void {
  socket.setKeepAlive(true, idleMs, probeIntervalMs, maxProbes);
}
