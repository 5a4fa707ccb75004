// A controller that gives each Widget a Pod, and gets stuck in the way that its argument names.
import { call, follow, has, namespace, secrets, widgets } from './client.js';

const core = `/api/v1/${namespace}`;
const cache = new Map();
const handled = new Set();

async function reconcile({ metadata: { name } }) {
  if (has('needs-secret'))
    while ((await call('GET', `${secrets}/license`, undefined, 404)).code === 404) {
      console.log('ERROR cannot read license');
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  while (has('keeps-retrying')) {
    await call('POST', secrets, { metadata: { name: 'Invalid!' } }, 422);
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
  const storageClassName = has('needs-class') ? 'fast' : 'standard';
  const resources = { requests: { storage: '1Gi' } };
  const claim = { storageClassName, accessModes: ['ReadWriteOnce'], resources };
  await call('POST', `${core}/persistentvolumeclaims`, { metadata: { name }, spec: claim }, 409);
  const volumes = [{ name: 'data', persistentVolumeClaim: { claimName: name } }];
  const spec = { volumes, containers: [{ name: 'db', image: 'db' }] };
  await call('POST', `${core}/pods`, { metadata: { name }, spec }, 409);
  if (!has('dials')) return;
  const conditions = [{ type: 'Ready', status: 'False' }];
  await call('PATCH', `${widgets}/${name}/status`, { status: { conditions } });
  // This stands for a connection that times out long after the step has ended.
  setTimeout(() => console.log(`dial tcp ${name}.db.default.svc:5432: i/o timeout`), 6000);
}

// This stands for the wait for a certificate, before the reconcilers start.
if (has('starts-slowly')) {
  void follow(secrets, new Map(), () => {});
  await new Promise((resolve) => setTimeout(resolve, 1500));
}
await follow(widgets, cache, () => {
  for (const [name, widget] of cache) {
    if (!handled.has(name)) void reconcile(widget);
    handled.add(name);
  }
});
