// Runs the commands of the lessons on a full store and on encryption against a real member.
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ConsoleBackend } from '../../console/console-backend.ts';
import type { StorageAction } from '../../console/events.ts';
import { formatEncryptionConfig } from '../../console/lessons/encryption-config.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { FaultInjector } from '../../store/index.ts';
import { runCli } from '../cli/in-process.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { configmaps, TestServer } from '../support/servers/running-server.ts';

const secrets = '/api/v1/namespaces/default/secrets';
const key = '/registry/secrets/default/bank';

async function start({ isLearn = true, hasUserKeys = false } = {}) {
  const running = await TestServer.start(['--encryption-provider-config=encryption.json'], {
    encryptionConfig: formatEncryptionConfig({ encrypts: false }),
    faultInjector: new FaultInjector(systemClock),
    log: () => undefined,
  });
  const options = {
    store: running.server.recorderSource.node.storeFor(),
    keyRoot: '/registry',
    links: [running.server.link],
    clock: systemClock,
    mayControl: true,
    alwaysRecord: true,
    hasUserKeys,
    processes: isLearn ? { start: () => undefined } : undefined,
  };
  const backend = new ConsoleBackend(options, String);
  backend.start();
  onTestFinished(() => {
    backend.stop();
    return running.stop();
  });
  const run = (action: StorageAction) => backend.execute({ type: 'storage', action });
  return { running, backend, run };
}

it('limit-space keeps the alarm until it is disarmed, and heal restores the quota', async () => {
  const { running, backend, run } = await start();
  const create = async (bytes: number) => {
    // The quota counts only the writes that have reached the file.
    await run('space');
    const object = { metadata: { generateName: 'a' }, data: { a: 'x'.repeat(bytes) } };
    return (await running.post(configmaps, object)).code;
  };
  await run('limit-space');
  const codes = [];
  for (let n = 0; n < 4; n++) codes.push(await create(1_000_000));
  expect(codes).toEqual([201, 201, 201, 500]);
  expect(await run('defrag')).toMatch(/alarm NOSPACE$/);
  expect(await create(1)).toBe(500);
  expect(await run('disarm')).toMatch(/no alarm$/);
  expect([await create(1), await create(1_000_000)]).toEqual([201, 500]);
  await backend.execute({ type: 'heal', member: 'all' });
  expect(await create(1_000_000)).toBe(201);
});

it('start-encryption affects later writes, which stay readable after stop-encryption', async () => {
  const { running, backend, run } = await start();
  const { text: body } = await running.post(secrets, {
    metadata: { name: 'bank' },
    data: { pin: 'MQ==' },
  });
  await run('start-encryption');
  const headers = { 'Content-Type': 'application/json' };
  await running.request(`${secrets}/bank`, { method: 'PUT', headers, body });
  expect(await backend.execute({ type: 'bytes', key })).toMatch(/"MQ==".*\nrevision.*\nk8s:enc:/);

  await run('stop-encryption');
  const kubeconfig = join(running.folder, 'admin');
  await writeFile(kubeconfig, running.server.kubeconfigs.forAdmin());
  expect(
    await runCli(['inspect', key, '-o', 'pretty', `--kubeconfig=${kubeconfig}`]),
  ).toMatchObject({
    stdout: expect.stringContaining('pin: MQ=='),
    stderr: expect.stringContaining('encrypted values are shown decrypted'),
  });
});

it('the example key does not replace the keys that a user gave to frontdesk learn', async () => {
  const { run } = await start({ hasUserKeys: true });
  await expect(run('start-encryption')).rejects.toThrow('would replace your keys');
  await expect(run('stop-encryption')).rejects.toThrow('would replace your keys');
  expect(await run('space')).toMatch(/no alarm$/);
});

it('the console of an ordinary server neither replaces its keys nor prints stored bytes', async () => {
  const { backend, run } = await start({ isLearn: false });
  await expect(run('stop-encryption')).rejects.toThrow('only frontdesk learn');
  await expect(backend.execute({ type: 'bytes', key })).rejects.toThrow('only frontdesk learn');
});

it('the monitor shows stored bytes only in a cluster for learning', async () => {
  const { backend } = await start({ isLearn: false });
  await expect(backend.routeDeps.readMonitor({ type: 'bytes', key })).rejects.toThrow(
    'only frontdesk learn',
  );
});
