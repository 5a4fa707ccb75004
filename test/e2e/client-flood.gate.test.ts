// Without --max-connections, only memory and the limit of open files bound a server's clients.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:http2';
import { createSecureContext } from 'node:tls';
import { onTestFinished } from '../support/cleanup.ts';
import { program } from '../support/program.ts';
import { configmaps } from '../support/servers/running-server.ts';
import { ServerProcess } from '../support/servers/server-process.ts';
import { until } from '../support/until.ts';

async function start(command) {
  const server = await ServerProcess.start([], undefined, command);
  onTestFinished(() => server.kill());
  let log = '';
  server.child.stderr.on('data', (chunk) => (log += chunk));
  const kubeconfig = readFileSync(server.kubeconfigPath, 'utf8');
  const pem = (name) =>
    Buffer.from(new RegExp(`${name}-data: (\\S+)`).exec(kubeconfig)[1], 'base64');
  const tls = { ca: pem('authority'), cert: pem('client-certificate'), key: pem('client-key') };
  const secureContext = createSecureContext(tls);
  const connectHttp2 = (settings = {}) => {
    const session = connect(server.url, { secureContext, settings }).on('error', () => undefined);
    onTestFinished(() => session.destroy());
    return session;
  };
  const createsObject = async () => {
    const body = { metadata: { generateName: 'a' } };
    return (await server.api.post(configmaps, body).catch(() => undefined))?.code === 201;
  };
  return { connectHttp2, createsObject, readLog: () => log };
}

/** Resolves with 0 if the stream is closed without a response. */
const request = (session, path) =>
  new Promise((resolve) => {
    session
      .request({ ':path': path })
      .on('response', (headers) => resolve(headers[':status']))
      .on('error', () => undefined)
      .on('close', () => resolve(0))
      .resume();
  });

const requestMany = (session, path) =>
  Promise.all(Array.from({ length: 250 }, () => request(session, path)));

const openWatches = (session) =>
  requestMany(session, `${configmaps}?watch=1&fieldSelector=metadata.name%3Dnone`);

describe('a server with default flags', () => {
  it('accepts more than 10,000 watches', async () => {
    const { connectHttp2 } = await start();
    for (let count = 0; count < 10_500; count += 250)
      expect(new Set(await openWatches(connectHttp2()))).toEqual(new Set([200]));
  }, 120_000);

  it('refuses streams once 12,000 responses are unread', async () => {
    const { connectHttp2 } = await start();
    const leaveUnread = () => requestMany(connectHttp2({ initialWindowSize: 0 }), '/version');
    for (let count = 0; count < 12_000; count += 250)
      expect(new Set(await leaveUnread())).toEqual(new Set([200]));
    expect(new Set(await leaveUnread())).toEqual(new Set([0]));
  }, 120_000);

  it('answers a flood of watches with 429 if its heap is small, and still accepts writes', async () => {
    const smallHeap = ['--max-old-space-size=96', '--max-semi-space-size=2'];
    const server = await start([process.execPath, ...smallHeap, program]);
    const statuses = new Set();
    while (!statuses.has(429))
      for (const status of await openWatches(server.connectHttp2())) statuses.add(status);
    expect(statuses).toEqual(new Set([200, 429]));
    await until(server.createsObject, 30_000);
  }, 120_000);

  (process.platform === 'linux' ? it : it.skip)(
    'warns before it runs out of files, and serves an administrator after a flood of idle connections',
    async () => {
      const limited = ['sh', '-c', 'ulimit -n 400; exec "$0" "$@"', process.execPath, program];
      const server = await start(limited);
      const isAccepted = () =>
        once(server.connectHttp2(), 'remoteSettings').then(Boolean, () => false);
      while (await isAccepted());
      await until(server.createsObject, 30_000);
      expect(server.readLog()).toMatch(/connection limit is near.*open files[^]*limit reached/);
    },
    120_000,
  );
});
