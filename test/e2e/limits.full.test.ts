// Tests the server's self-protection: slow watcher termination, the connection limit and prompt
// shutdown.
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';

let running: ServerProcess | undefined;
const start = async (...flags: string[]): Promise<ServerProcess> =>
  (running = await ServerProcess.start(['--in-memory', ...flags]));

afterEach(async () => {
  await running?.stop();
  running = undefined;
});

describe('the server', () => {
  it('disconnects a watcher that does not read, and keeps serving the others', async () => {
    const { api } = await start('--request-timeout=2s');
    await api.post(configMaps, { metadata: { name: 'big' } });
    const stalled = await api.open('GET', `${configMaps}?watch=1`);
    stalled.pause();
    const disconnected = new Promise((resolve) =>
      stalled.once('error', resolve).once('close', resolve),
    );
    const active = await api.watch(`${configMaps}?watch=1`);
    const updates = 32;
    for (let at = 1; at <= updates; at++) {
      const data = { text: String(at % 10).repeat(900_000) };
      expect((await api.patch(`${configMaps}/big`, 'merge', { data })).code).toBe(200);
    }
    await active.until(() => active.events.length === updates + 1);
    const watches = async (): Promise<string | undefined> =>
      /^apiserver_longrunning_requests.*"configmaps".* (\d)$/m.exec(
        (await api.get('/metrics')).text,
      )?.[1];
    while ((await watches()) === '2') await api.get('/healthz');
    stalled.resume();
    await disconnected;
    expect(stalled.complete).toBe(false);
  });

  it('closes connections beyond the limit', async () => {
    const { api } = await start('--max-connections=5');
    const sockets = await Promise.all(Array.from({ length: 5 }, () => api.socket()));
    await expect(api.get('/readyz')).rejects.toThrow(/ECONN|socket/);
    for (const socket of sockets) socket.destroy();
    // The slots become free once the server notices the closed connections.
    let isServed = false;
    while (!isServed)
      isServed = await api.get('/readyz').then(
        ({ code }) => code === 200,
        () => false,
      );
  });

  it('stops with watches, idle connections and a partial request open', async () => {
    const server = await start();
    const { api } = server;
    const watches = await Promise.all(
      Array.from({ length: 100 }, () => api.watch('/api/v1/namespaces?watch=1')),
    );
    await Promise.all(watches.map((watch) => watch.next()));
    const half = await api.socket();
    half.on('error', () => undefined).resume();
    half.write(`POST ${configMaps} HTTP/1.1\r\nHost: x\r\nContent-Length: 100\r\n\r\n{`);
    const idle = await api.socket();
    idle.on('error', () => undefined).resume();
    expect(await server.stop()).toEqual({ code: 0, signal: null });
    await Promise.all(watches.map((watch) => watch.ended));
    running = undefined;
    api.close();
  });

  it.each(['10.0.0.0/30', '10.0.0.0/32', 'fd00::/127'])(
    'rejects the Service IP range %s as too small',
    async (range) => {
      const { code, stderr } = await runCommand(['serve', `--service-cluster-ip-range=${range}`]);
      expect(code).toBe(2);
      expect(stderr).toBe(
        `frontdesk: invalid value "${range}" for --service-cluster-ip-range: the range must have at least 8 addresses\n`,
      );
    },
  );
});
