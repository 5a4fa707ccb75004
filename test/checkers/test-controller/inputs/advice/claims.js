// Gives each Widget a StatefulSet, and deletes its claims by the policy that the argument names.
import { call, follow, namespace, widgets } from '../client.js';

const sets = `/apis/apps/v1/${namespace}/statefulsets`;
const claims = `/api/v1/${namespace}/persistentvolumeclaims`;
const policies = {
  // The bug: a claim from before a scale-down stays.
  'below-last-size': ({ isDeleted, ordinal, size }) => isDeleted && ordinal < size,
  all: ({ isDeleted }) => isDeleted,
  none: () => false,
  'scale-down-only': ({ ordinal, size }) => ordinal >= size,
  'all-but-first': ({ isDeleted, ordinal }) => isDeleted && ordinal > 0,
  unmarked: ({ isDeleted, ordinal }) => isDeleted && ordinal !== 2,
};
const policy = process.argv[2];

async function reconcile({ apiVersion, kind, metadata, spec: { size } }) {
  const { name, uid } = metadata;
  const isDeleted = metadata.deletionTimestamp !== undefined;
  if (isDeleted && policy === 'unmarked')
    await call('PATCH', `${claims}/data-db-2`, { metadata: { labels: { retain: 'true' } } });
  for (const ordinal of [0, 1, 2])
    if (policies[policy]({ isDeleted, ordinal, size }))
      await call('DELETE', `${claims}/data-db-${ordinal}`, {}, 404);
  const finalizers = isDeleted ? null : ['example.com/claims'];
  await call('PATCH', `${widgets}/${name}`, { metadata: { finalizers } }, 404);
  if (isDeleted) return;
  const labels = { app: 'db' };
  const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
  const spec = {
    replicas: size,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers: [{ name: 'db', image: 'db' }] } },
    volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }],
  };
  const ownerReferences = [{ apiVersion, kind, name, uid }];
  await call('POST', sets, { metadata: { name: 'db', ownerReferences }, spec }, 409);
  await call('PATCH', `${sets}/db`, { spec: { replicas: size } });
}

const cache = new Map();
let work = Promise.resolve();
await follow(widgets, cache, () => {
  for (const widget of cache.values()) work = work.then(() => reconcile(widget));
});
