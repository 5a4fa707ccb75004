// Finds free ports on 127.0.0.1 for servers that must know their port before they start. The ports
// are below the ephemeral range, so outgoing connections cannot take one before it is bound.
// Parallel test processes start at different offsets.
import { once } from 'node:events';
import { createServer } from 'node:net';

const first = 12_000;
const end = 32_000;
let next = (process.pid * 977) % (end - first);

export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  while (ports.length < count) {
    const port = first + (next++ % (end - first));
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer();
  try {
    await once(server.listen(port, '127.0.0.1'), 'listening');
  } catch {
    return false;
  }
  await once(server.close(), 'close');
  return true;
}
