// A heap alarm in a cluster that has a member of 0.5.0, which cannot apply an 'exempt-txn'.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { expect } from '@jest/globals';
import { onTestFinished } from '../../support/cleanup.js';
import { buildEarlier, hasHistory } from '../../support/programs/earlier-build.js';
import { freePorts } from '../../support/network/free-ports.js';
import { program } from '../../support/program.js';
import { until } from '../../support/until.js';
import { put, retryOn, TestNodes } from './test-nodes.js';
import { itNeeding } from '../../support/needing.js';
import { Memory } from '../../../runtime/memory/memory.js';

const release = '31766d5b';
const base64 = (text: string) => Buffer.from(text).toString('base64');

/** Runs `a` and `b` in this process, and `c` as a process of the release or of this version. */
async function startCluster() {
  const nodes = new TestNodes();
  const cwd = join(nodes.root, release);
  const earlier = buildEarlier(release, cwd);
  execFileSync(process.execPath, ['scripts/bundle.mjs', '--assets-only'], { cwd });
  await nodes.allocateUrls('a', 'b', 'c');
  const initialCluster = nodes.cluster('a', 'b', 'c');
  const url = `http://127.0.0.1:${(await freePorts(1))[0]}`;
  const flags = [
    '--name=c',
    `--data-dir=${join(nodes.root, 'c')}`,
    `--listen-peer-urls=${nodes.urlOf('c')}`,
    `--initial-advertise-peer-urls=${nodes.urlOf('c')}`,
    `--initial-cluster=${[...initialCluster].map(([name, [peerUrl]]) => `${name}=${peerUrl}`).join()}`,
    `--listen-client-urls=${url}`,
    `--advertise-client-urls=${url}`,
  ];
  let child;
  const c = {
    log: '',
    closed: Promise.resolve([]),
    start(main: string) {
      child = spawn(process.execPath, [main, 'etcd', ...flags], { stdio: 'pipe' });
      child.stderr.on('data', (chunk) => (c.log += String(chunk)));
      c.closed = once(child, 'close');
    },
    async stop(signal = 'SIGTERM') {
      child.kill(signal);
      await c.closed;
    },
    async hasValue(key: string, value: string) {
      const request = { method: 'POST', body: JSON.stringify({ key: base64(key) }) };
      const response = await fetch(`${url}/v3/kv/range`, request).catch(() => undefined);
      return (await response?.json())?.kvs?.[0].value === base64(value);
    },
  };
  onTestFinished(async () => {
    await c.stop('SIGKILL');
    await nodes.close();
  });
  const memory = new Memory({ isMonitored: true });
  const [a] = await Promise.all([
    nodes.start('a', { initialCluster, memory }),
    nodes.start('b', { initialCluster }),
  ]);
  return { a, c, memory, earlier };
}

itNeeding('a clone with all commits', hasHistory(release))(
  'a heap alarm allows updates only while no member last ran 0.5.0, even if one is down',
  async () => {
    const { a, c, memory, earlier } = await startCluster();
    const untilCHas = (value: string) => until(() => c.hasValue('lease', value), 60_000);
    const expectRejection = () =>
      expect(put(a, 'lease', 'rejected')).rejects.toMatchObject({ code: 'no-space' });
    c.start(earlier);
    await put(a, 'lease', 'first');
    await untilCHas('first');
    memory.level = 'full';
    await until(async () => (await a.maintenance.alarms()).length > 0);
    await expectRejection();

    await c.stop();
    c.start(program);
    await untilCHas('first');
    await retryOn('no-space', () => put(a, 'lease', 'upgraded'));
    await untilCHas('upgraded');

    // The rollback succeeds, because the member has applied every update before it stops.
    await c.stop();
    await until(() => a.unreachable.length > 0);
    c.start(earlier);
    await untilCHas('upgraded');
    await until(() => a.unreachable.length === 0);
    await expectRejection();

    // A member that has missed an update stops instead of diverging, and an upgrade cures that.
    await c.stop();
    c.start(program);
    await retryOn('no-space', () => put(a, 'lease', 'upgraded again'));
    await untilCHas('upgraded again');
    await c.stop();
    await until(() => a.unreachable.length > 0);
    await put(a, 'lease', 'missed');
    c.start(earlier);
    expect((await c.closed)[0]).toBe(1);
    expect(c.log).toContain('start the member with the version that wrote it');
    c.start(program);
    await untilCHas('missed');
  },
  180_000,
);
