// Runs the built `frontdesk/client` in processes of its own.
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { startCluster } from '../../cluster/index.ts';
import { root } from '../docs/pages.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { freePorts } from '../support/network/free-ports.ts';
import { Relay } from '../support/network/relay.ts';

/** Resolves only if the process exits by itself, with 0. */
const run = (type, script) =>
  promisify(execFile)(process.execPath, [`--input-type=${type}`, '--eval', script], { cwd: root });

it('require() loads one file, without the server', async () => {
  const script = `require('frontdesk/client');
    console.log(Object.keys(require.cache).map((file) => path.basename(file)).join());`;
  expect((await run('commonjs', script)).stdout).toBe('client.js\n');
});

it('the errors of both clients are instances of both exported ApiError classes', async () => {
  const script = `import * as server from 'frontdesk';
    import { ApiError, connect } from 'frontdesk/client';
    const cluster = await server.startCluster();
    for (const client of [cluster.client(), await connect({ kubeconfig: cluster.kubeconfig })]) {
      const error = await client.get({ apiVersion: 'v1', kind: 'Pod', name: 'a' }).catch((it) => it);
      console.log(error instanceof ApiError, error instanceof server.ApiError);
    }
    await cluster.stop();`;
  expect((await run('module', script)).stdout).toBe('true true\ntrue true\n');
});

it('a controller keeps its process alive while the server is down, until its signal', async () => {
  const [port] = await freePorts(1);
  const kubeconfig = JSON.stringify({
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test' } }],
    clusters: [{ name: 'test', cluster: { server: `https://127.0.0.1:${port}` } }],
  });
  const script = `import { connect, runController } from 'frontdesk/client';
    const stop = new AbortController();
    let failures = 0;
    await runController(await connect({ kubeconfig: '${kubeconfig}' }), {
      for: { apiVersion: 'v1', kind: 'Pod' },
      reconcile() {},
      onError: () => ++failures === 3 && stop.abort(),
      signal: stop.signal,
    });
    console.log(failures);`;
  expect(await run('module', script)).toEqual({ stdout: '3\n', stderr: '' });
});

it('a process exits, and ends its exec plugin, when no request waits for that', async () => {
  const apiVersion = 'client.authentication.k8s.io/v1beta1';
  const status = { token: 'a', expirationTimestamp: '2000-01-01T00:00:00Z' };
  // The hanging plugin shares stderr, so `run` resolves only when both processes have ended.
  const plugin = `if (process.env.HANG) setInterval(() => {}, 1000);
    else console.log('${JSON.stringify({ status })}');`;
  const exec = { apiVersion, command: process.execPath, args: ['-e', plugin] };
  const [port] = await freePorts(1);
  const kubeconfig = JSON.stringify({
    'current-context': 'a',
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    clusters: [{ name: 'a', cluster: { server: `https://127.0.0.1:${port}` } }],
    users: [{ name: 'a', user: { exec } }],
  });
  const script = `import { connect, kinds } from 'frontdesk/client';
    const client = await connect({ kubeconfig: ${JSON.stringify(kubeconfig)} });
    process.env.HANG = 'true';
    await client.list(kinds.Pod, { signal: AbortSignal.timeout(100) }).catch(({ name }) => console.log(name));`;
  expect(await run('module', script)).toEqual({ stdout: 'TimeoutError\n', stderr: '' });
});

// The first four chunks are the handshakes of TLS and HTTP/2.
it('an informer reports each connection that breaks during its handshake, and goes on', async () => {
  const cluster = await startCluster();
  onTestFinished(() => cluster.stop());
  const relay = await Relay.open(cluster.kubeconfig);
  const plans = [0, 1, 2, 3, 4].flatMap((afterChunks) =>
    ['reset', 'cut', 'reset'].map((fault) => ({ fault, afterChunks })),
  );
  relay.planFault = () => plans.shift();
  const script = `import { connect, startInformer } from 'frontdesk/client';
    const after = (ms, task) => clearTimeout.bind(null, setTimeout(task, ms < 60_000 ? 0 : ms).unref());
    const clock = { now: Date.now, monotonic: Date.now, after };
    const client = await connect({ kubeconfig: ${JSON.stringify(relay.kubeconfig)}, maxRetries: 0 });
    const onError = ({ message }) => console.log(message);
    (await startInformer(client, { apiVersion: 'v1', kind: 'Pod' }, { clock, onError })).stop();`;
  const { stdout } = await run('module', script);
  const lost = expect.stringMatching(/will try again: the connection to \S+ was lost/);
  expect(stdout.trim().split('\n')).toEqual(Array(15).fill(lost));
});
