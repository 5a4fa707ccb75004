// The end-to-end tests in `npm test`, of the bundled program and a real kubectl.
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from '../support/cleanup.ts';
import { runCommand, ServerProcess } from '../support/servers/server-process.ts';
import { KubectlFixture } from './kubectl-fixture.ts';

let fixture: KubectlFixture;
beforeAll(async () => {
  fixture = await KubectlFixture.open('newest', 'data');
});
afterAll(() => fixture.close());

const manifest = (color: string) =>
  JSON.stringify({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: 'settings' },
    data: { color },
  });

async function createDirectory() {
  const directory = await mkdtemp(join(tmpdir(), 'frontdesk-smoke-'));
  onTestFinished(() => rm(directory, { recursive: true }));
  return directory;
}

it('kubectl applies, watches, reads and deletes an object', async () => {
  const { ok, fails, feed, follow } = await fixture.namespace();
  expect(await feed(manifest('red')).ok`apply -f -`).toBe('configmap/settings created\n');

  const watch = follow`get configmap settings --watch -o jsonpath=${'{.data.color}{"\\n"}'}`;
  await watch.until(/^red$/);
  expect(await feed(manifest('blue')).ok`apply -f -`).toBe('configmap/settings configured\n');
  await watch.until(/^blue$/);
  await watch.stop();

  expect(await ok`get configmap settings`).toMatch(/^NAME +DATA +AGE\nsettings +1 /);
  await ok`delete configmap settings`;
  expect(await fails`get configmap settings`).toContain('configmaps "settings" not found');
});

it('the server has its objects again after it is killed', async () => {
  const directory = await createDirectory();
  const path = '/api/v1/namespaces/default/configmaps';
  const first = await ServerProcess.start([], directory);
  onTestFinished(() => first.kill());
  const created = await first.api.post(path, JSON.parse(manifest('red')));
  await first.kill();
  const second = await ServerProcess.start([], directory);
  onTestFinished(() => second.kill());
  expect((await second.api.get(`${path}/settings`)).json).toEqual(created.json);
});

it('validate passes a correct manifest, and names the mistake in another', async () => {
  const file = join(await createDirectory(), 'settings.json');
  await writeFile(file, manifest('red'));
  expect(await runCommand(['validate', file])).toMatchObject({ code: 0 });
  await writeFile(file, manifest('red').replace('"data"', '"date"'));
  const { code, stdout, stderr } = await runCommand(['validate', file]);
  expect([code, stdout + stderr]).toEqual([1, expect.stringMatching(/unknown field.*date/)]);
});
