import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, setGlobalProxyFromEnv } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { sendToConsole, writeConsoleAddress } from '../../cli/learn/console-address.ts';
import { learn } from '../../cli/learn/learn.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { startBackend } from '../support/mock-servers/backend-server.ts';
import { startForwardProxy } from '../support/network/forward-proxy.ts';
import { useFiles } from '../support/use-files.ts';

it('learn heal heals one member, or all and waits for a leader', async () => {
  const received = [];
  const server = createServer(async (request, response) => {
    const isProbe = request.url === '/readyz';
    received.push(isProbe ? request.url : await json(request));
    // The first probe finds no leader.
    if (isProbe && received.length === 3) response.statusCode = 500;
    response.end(JSON.stringify({ message: 'Healing member-2.' }));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const dir = await mkdtemp(join(tmpdir(), 'frontdesk-learn-'));
  const env = jest.replaceProperty(process, 'env', { KUBECONFIG: join(dir, 'kubeconfig') });
  const write = jest.spyOn(process.stdout, 'write').mockReturnValue(true);
  try {
    const url = `http://127.0.0.1:${server.address().port}/`;
    await writeConsoleAddress(dir, { url, cookie: 'session=test' });
    const kubeconfig = {
      'current-context': 'learn',
      contexts: [{ name: 'learn', context: { cluster: 'learn' } }],
      clusters: [{ name: 'learn', cluster: { server: url } }],
    };
    await writeFile(join(dir, 'kubeconfig'), JSON.stringify(kubeconfig));
    await learn(['heal', 'member-2']);
    await learn(['heal']);
    expect(received).toEqual([
      { type: 'heal', member: 'member-2' },
      { type: 'heal', member: 'all' },
      '/readyz',
      '/readyz',
      { type: 'await-recovery' },
    ]);
    expect(write).toHaveBeenCalledWith('Healing member-2.\n');
  } finally {
    write.mockRestore();
    env.restore();
    server.close();
    server.closeAllConnections();
    await rm(dir, { recursive: true });
  }
});

it("a control command sends the console's cookie to no proxy, even with NODE_USE_ENV_PROXY", async () => {
  const [proxy, server] = await Promise.all([startForwardProxy(), startBackend()]);
  server.handle = (_, response) => response.end(JSON.stringify({ message: 'Healing.' }));
  useFiles({ 'page.json': { url: `http://127.0.0.1:${server.port}/`, cookie: 'session=test' } });
  process.env.KUBECONFIG = 'kubeconfig';
  onTestFinished(setGlobalProxyFromEnv({ HTTP_PROXY: proxy.url }));
  expect(await sendToConsole({ type: 'heal', member: 'all' })).toBe('Healing.');
  expect(proxy.requests).toEqual([]);
});
