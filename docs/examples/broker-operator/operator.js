// Runs a message broker for each Broker, and creates its topics through the broker's admin API.
// docs/guides/find-controller-bugs.md tests it.
import { connect, runController } from 'frontdesk/client';

const client = await connect({ fieldManager: 'broker-operator' });

async function reconcile(broker) {
  const { name, namespace, deletionTimestamp } = broker.metadata;
  if (deletionTimestamp !== undefined) return;
  await client.apply(serviceOf(broker), { force: true });
  await client.apply(statefulSetOf(broker), { force: true });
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

function writeStatus(broker, status) {
  return client.update({ ...broker, status }, { subresource: 'status' });
}

await runController(client, {
  for: { apiVersion: 'example.com/v1', kind: 'Broker' },
  owns: [
    { apiVersion: 'v1', kind: 'Service' },
    { apiVersion: 'apps/v1', kind: 'StatefulSet' },
  ],
  reconcile,
});
