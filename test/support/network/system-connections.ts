// Inspects the kernel's state for a TCP connection on 127.0.0.1.
import { readFile } from 'node:fs/promises';

/** Timer codes in /proc/net/tcp: keepalive, and retransmission of unacknowledged data. */
const keepAliveTimer = '02';
const retransmitTimer = '01';

/**
 * Returns true if TCP keepalive is active on the connection. Always true on systems other than
 * Linux, where this cannot be checked.
 */
export async function hasTcpKeepAlive(serverPort: number, clientPort = 0): Promise<boolean> {
  if (process.platform !== 'linux') return true;
  const hex = (port: number): string => `:${port.toString(16).toUpperCase().padStart(4, '0')}`;
  for (;;) {
    const rows = (await readFile('/proc/net/tcp', 'utf8')).split('\n');
    const found = rows
      .map((row) => row.trim().split(/\s+/))
      .find(([, local, remote]) => {
        return local?.endsWith(hex(serverPort)) === true && remote?.endsWith(hex(clientPort));
      });
    const timer = found?.[5]?.slice(0, 2);
    if (timer !== retransmitTimer) return timer === keepAliveTimer;
  }
}
