// The previews merge objects in the client, so they must also agree with the real kube-apiserver.
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describeWithRealCluster, startRealCluster } from '../../client/real-cluster.ts';
import { until } from '../../support/until.ts';
import { runCli } from '../in-process.ts';
import {
  checkHistory,
  checkPreviews,
  emptiedListHistories,
  emptiedMapHistory,
  previewedKinds,
  widgetCrd,
} from './preview-histories.ts';

/**
 * kube-apiserver rejects an apply that removes the last item of a list that another manager owns, as
 * docs/reference/differences.md lists. A null that the manifest itself has is not that bug.
 */
function isServerBug(stderr, { spec }) {
  const [, field] = /spec\.(\w+) in body must be of type array: "null"/.exec(stderr) ?? [];
  return field !== undefined && (spec[field] === undefined || spec[field]?.length === 0);
}

/** The same bug stores null for an emptied map without a schema. Returns the object without it. */
function undoServerBug(stored, previewed) {
  const { nested, ...free } = stored.spec?.free ?? {};
  if (nested !== null || previewed.spec?.free?.nested !== undefined) return undefined;
  return { ...stored, spec: { ...stored.spec, free } };
}

describeWithRealCluster('on kube-apiserver', () => {
  let cluster;
  const cli = {
    run: (...args) => runCli([...args, '--kubeconfig', cluster.kubeconfigPath]),
    client: () => cluster.client,
    isServerBug,
    undoServerBug,
    async write(name, manifest) {
      const path = join(dirname(cluster.kubeconfigPath), name);
      await writeFile(path, JSON.stringify(manifest));
      return path;
    },
  };
  beforeAll(async () => {
    // kube-apiserver first tries an update on its cached object. If that one is stale, the response
    // also has the warnings of the discarded attempt.
    cluster = await startRealCluster({ 'watch-cache': 'false' });
    await cluster.client.create(widgetCrd());
    await until(async () => (await cli.run('explain', 'widgets')).code === 0);
  }, 120_000);
  afterAll(() => cluster.stop());

  it.each(previewedKinds)(
    'the previews of a %s equal the apply in generated histories',
    async (type) => {
      expect.hasAssertions();
      await checkPreviews(cli, type, 20);
    },
    600_000,
  );

  it.each(emptiedListHistories)(
    'a move $title that empties a shared list has no verdict',
    async ({ steps }) => {
      expect(await checkHistory(cli, steps)).toEqual(['equal', 'equal', 'no verdict']);
    },
  );

  it('a move that empties a shared map without a schema has no verdict', async () => {
    expect(await checkHistory(cli, emptiedMapHistory)).toEqual(['equal', 'equal', 'no verdict']);
  });
});
