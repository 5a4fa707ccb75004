import { connect, runController, type Stored } from 'frontdesk/client';

interface Website {
  spec: { html: string };
}

const stop = new AbortController();
for (const name of ['SIGINT', 'SIGTERM']) process.once(name, () => stop.abort());
const { signal } = stop;

const client = await connect({ fieldManager: 'website-controller' });

async function reconcile(website: Stored<Website>): Promise<void> {
  const { apiVersion, kind, metadata, spec } = website;
  const { name, namespace, uid, generation } = metadata;
  // The garbage collector deletes the ConfigMap with its owner.
  if (metadata.deletionTimestamp !== undefined) return;

  const owner = { apiVersion, kind, name, uid, controller: true };
  const configMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: `${name}-html`, namespace, ownerReferences: [owner] },
    data: { 'index.html': spec.html },
  };
  await client.apply(configMap, { force: true, signal });

  // The UID keeps this status from reaching a new Website with the same name.
  const status = { configMap: configMap.metadata.name, observedGeneration: generation };
  await client.patch(website, { metadata: { uid }, status }, { subresource: 'status', signal });
}

await runController(client, {
  for: { apiVersion: 'example.com/v1', kind: 'Website' },
  owns: [{ apiVersion: 'v1', kind: 'ConfigMap' }],
  reconcile,
  signal,
});
