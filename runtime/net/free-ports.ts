// Finds ports that are currently free. If another process takes one first, the member that needs it
// fails to start.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';

export async function freePorts(count: number): Promise<readonly number[]> {
  // All ports stay bound until the end, so that none is returned twice.
  const servers = Array.from({ length: count }, () => createServer());
  const ports: number[] = [];
  for (const server of servers) {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    ports.push((server.address() as AddressInfo).port); // Safe because the server listens on TCP.
  }
  for (const server of servers) {
    server.close();
    await once(server, 'close');
  }
  return ports;
}
