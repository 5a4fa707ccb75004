// Gives each Database a password and a server. It has a bug, which docs/guides/find-controller-bugs.md finds.
import { randomUUID } from 'node:crypto';
import { KubeConfig, KubernetesObjectApi, makeInformer } from '@kubernetes/client-node';

const config = new KubeConfig();
// loadFromDefault() would fall back to ~/.kube/config, which can name a real cluster.
if (!process.env.KUBECONFIG) throw new Error('set KUBECONFIG to one kubeconfig file');
config.loadFromFile(process.env.KUBECONFIG);
const api = KubernetesObjectApi.makeApiClient(config);

async function reconcile(database) {
  if (await exists(secretOf(database))) return;
  await createIfMissing(secretOf(database));
  await createIfMissing(statefulSetOf(database));
}

function metadataOf({ metadata: { name, namespace, uid } }) {
  const owner = { apiVersion: 'example.com/v1', kind: 'Database', name, uid };
  return { name, namespace, ownerReferences: [owner] };
}

function secretOf(database) {
  const stringData = { POSTGRES_PASSWORD: randomUUID() };
  return { apiVersion: 'v1', kind: 'Secret', metadata: metadataOf(database), stringData };
}

function statefulSetOf(database) {
  const { name } = database.metadata;
  const labels = { database: name };
  const container = { name: 'db', image: database.spec.image, envFrom: [{ secretRef: { name } }] };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(database),
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    },
  };
}

const ignore = (code) => (error) => {
  if (error.code !== code) throw error;
};
const exists = (object) => api.read(object).catch(ignore(404));
const createIfMissing = (object) => api.create(object).catch(ignore(409));

const informer = makeInformer(config, '/apis/example.com/v1/databases', () =>
  api.list('example.com/v1', 'Database'),
);

function reconcileWithRetry({ metadata }) {
  const database = informer.get(metadata.name, metadata.namespace);
  if (database === undefined) return;
  console.log(`reconciling ${metadata.name}`);
  reconcile(database).catch((error) => {
    console.error(`${metadata.name}: error ${error.code}, trying again`);
    setTimeout(reconcileWithRetry, 500, database);
  });
}

informer.on('change', (database) => setImmediate(reconcileWithRetry, database));
informer.on('error', () => setTimeout(() => informer.start(), 500));
await informer.start();
