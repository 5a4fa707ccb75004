// The one end-to-end test in `npm test`: the bundled program serves a real kubectl.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import { KubectlFixture } from './kubectl-fixture.js';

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
