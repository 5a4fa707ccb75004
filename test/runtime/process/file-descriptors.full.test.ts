// Runs a server with a low limit on open files, and uses them up.
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from '../../support/cleanup.ts';
import { freePorts } from '../../support/network/free-ports.ts';
import { program } from '../../support/program.ts';
import { configmaps } from '../../support/servers/running-server.ts';
import { ServerProcess } from '../../support/servers/server-process.ts';

const loadedOnDemand = ['/metrics', '/openapi/v2', '/openapi/v3'];
const statusCodes = async ({ api }) => {
  const codes = [];
  for (const path of loadedOnDemand) codes.push((await api.get(path)).code);
  return codes;
};

async function startLimited(flags = []) {
  const command = ['sh', '-c', 'ulimit -n 128; exec "$0" "$@"', process.execPath, program];
  const server = await ServerProcess.start(flags, undefined, command);
  onTestFinished(() => server.kill());
  return server;
}

(process.platform === 'linux' ? describe : describe.skip)('a server with 128 descriptors', () => {
  it('closes excess connections, and still writes WAL segments and loads code', async () => {
    const etcdUrl = `http://127.0.0.1:${(await freePorts(1))[0]}`;
    const server = await startLimited([`--listen-client-urls=${etcdUrl}`]);
    const { api } = server;
    // The client reuses this watch's connection after it has ended.
    const first = await api.open('GET', `${configmaps}?watch=1&timeoutSeconds=2`);
    const sockets = await Promise.allSettled(Array.from({ length: 130 }, () => api.socket()));
    const open = sockets.filter(({ status }) => status === 'fulfilled').map(({ value }) => value);
    for (const socket of open) {
      onTestFinished(() => socket.destroy());
      socket.write('GET /api/v1/secrets?watch=1 HTTP/1.1\r\nHost: localhost\r\n\r\n');
    }
    expect(open.length).toBeGreaterThan(20);
    expect(open.length).toBeLessThan(64);
    await first.toArray();

    expect(await statusCodes(server)).toEqual([200, 200, 200]);
    const segments = () => readdirSync(join(server.dataDir, 'member/wal')).sort().at(-1);
    const before = segments();
    const data = { large: 'x'.repeat(1_000_000) };
    while (segments() === before)
      expect((await api.post(configmaps, { metadata: { generateName: 'a' }, data })).code).toBe(
        201,
      );
  }, 120_000);

  it('loads code after a shortage during which loading failed', async () => {
    const server = await startLimited();
    await server.api.get('/version');
    const setLimit = (count) =>
      execFileSync('prlimit', [`--pid=${server.child.pid}`, `--nofile=${count}:`]);
    setLimit(10);
    expect(await statusCodes(server)).toEqual([500, 500, 500]);
    setLimit(128);
    expect(await statusCodes(server)).toEqual([200, 200, 200]);
  });
});
