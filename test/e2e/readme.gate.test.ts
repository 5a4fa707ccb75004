import { join } from 'node:path';
import { root } from '../docs/pages.ts';
import { pageTimeoutMs, runPage } from '../docs/run-page.ts';
import { KubectlFixture } from './kubectl-fixture.ts';

it('the README works as written', () => runPage('README.md'), pageTimeoutMs);

it('manifests/examples applies as a whole, and a second apply changes nothing', async () => {
  const fixture = await KubectlFixture.open('newest', 'data');
  try {
    const { ok } = fixture.cluster;
    const directory = join(root, 'manifests/examples');
    await ok`apply -f ${directory}`;
    for (const line of (await ok`apply -f ${directory}`).trim().split('\n'))
      expect(line).toMatch(/ unchanged$/);
    await ok`diff -f ${directory}`;
    // Deleting the example namespace removes some objects before kubectl reaches them.
    await ok`delete -f ${directory} --ignore-not-found`;
  } finally {
    await fixture.close();
  }
});
