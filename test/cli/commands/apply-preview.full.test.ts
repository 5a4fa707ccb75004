// The previews merge objects in the client, so they must also agree with the real kube-apiserver.
import { writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { describeWithRealCluster, startRealCluster } from '../../client/real-cluster.ts';
import { until } from '../../support/until.ts';
import { runCli } from '../in-process.ts';
import { checkPreviews, previewedKinds, widgetCrd } from './preview-histories.ts';

describeWithRealCluster('on kube-apiserver', () => {
  let cluster;
  const cli = {
    run: (...args) => runCli([...args, '--kubeconfig', cluster.kubeconfigPath]),
    client: () => cluster.client,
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
});
