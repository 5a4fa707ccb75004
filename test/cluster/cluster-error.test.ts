import { once } from 'node:events';
import { createServer } from 'node:net';
import { startCluster } from '../../cluster/index.ts';

it.each(['securePort', 'listenClientUrls', 'listenMetricsUrls'])(
  'names %s when its port is in use',
  async (option) => {
    const other = createServer().listen(0, '127.0.0.1');
    await once(other, 'listening');
    const { port } = other.address();
    const value = option === 'securePort' ? port : [`http://127.0.0.1:${port}`];
    await expect(
      startCluster({ [option]: value }).finally(() => other.close()),
    ).rejects.toMatchObject({
      option,
      message: `${option}: 127.0.0.1:${port} is in use by another program`,
    });
  },
);
