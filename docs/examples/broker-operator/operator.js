// Runs a message broker for each Broker, and creates its topics through the broker's admin API.
// docs/guides/run-programs-in-pods.md tests it.
import {
  CustomObjectsApi,
  KubeConfig,
  KubernetesObjectApi,
  makeInformer,
} from '@kubernetes/client-node';

const config = new KubeConfig();
// loadFromDefault() would fall back to ~/.kube/config, which can name a real cluster.
if (!process.env.KUBECONFIG) throw new Error('set KUBECONFIG to one kubeconfig file');
config.loadFromFile(process.env.KUBECONFIG);
const api = KubernetesObjectApi.makeApiClient(config);
const customApi = config.makeApiClient(CustomObjectsApi);

async function reconcile(broker) {
  const { name, namespace } = broker.metadata;
  await createIfMissing(serviceOf(broker));
  await createIfMissing(statefulSetOf(broker));
  if (broker.spec.topics.every((topic) => broker.status?.topics.includes(topic))) return;
  const url = `http://${name}.${namespace}.svc/topics`;
  for (const topic of broker.spec.topics) await createTopic(`${url}/${topic}`);
  const response = await fetch(url);
  await writeStatus(broker, { topics: await response.json() });
}

async function createTopic(url) {
  const { status } = await fetch(url, { method: 'POST' });
  if (status === 409) return; // The topic exists.
  if (status !== 201) throw new Error(`POST ${url}: ${status}`);
}

function metadataOf({ metadata: { name, namespace, uid } }) {
  const owner = { apiVersion: 'example.com/v1', kind: 'Broker', name, uid };
  return { name, namespace, ownerReferences: [owner] };
}

function serviceOf(broker) {
  const spec = {
    selector: { broker: broker.metadata.name },
    ports: [{ port: 80, targetPort: 8080 }],
  };
  return { apiVersion: 'v1', kind: 'Service', metadata: metadataOf(broker), spec };
}

function statefulSetOf(broker) {
  const labels = { broker: broker.metadata.name };
  const container = {
    name: 'broker',
    image: 'example.com/broker:1',
    env: [{ name: 'ADMIN_PORT', value: '8080' }],
    readinessProbe: { httpGet: { path: '/topics', port: 8080 } },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: metadataOf(broker),
    spec: {
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers: [container] } },
    },
  };
}

const createIfMissing = (object) =>
  api.create(object).catch((error) => {
    if (error.code !== 409) throw error;
  });

function writeStatus(broker, status) {
  const { name, namespace } = broker.metadata;
  const resource = { group: 'example.com', version: 'v1', plural: 'brokers', namespace, name };
  return customApi.replaceNamespacedCustomObjectStatus({
    ...resource,
    body: { ...broker, status },
  });
}

const informer = makeInformer(config, '/apis/example.com/v1/brokers', () =>
  api.list('example.com/v1', 'Broker'),
);

function reconcileWithRetry({ metadata }) {
  const broker = informer.get(metadata.name, metadata.namespace);
  if (broker === undefined) return;
  reconcile(broker).catch((error) => {
    console.error(
      `${metadata.name}: error, trying again: ${error.cause?.message ?? error.code ?? error.message}`,
    );
    setTimeout(reconcileWithRetry, 250, broker);
  });
}

informer.on('change', (broker) => setImmediate(reconcileWithRetry, broker));
informer.on('error', () => setTimeout(() => informer.start(), 500));
await informer.start();
