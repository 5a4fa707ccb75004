// Keeps the Secret "volume-1" while the ConfigMap "app" asks for two replicas. It deletes the Secret
// once "app" says that a scale-down is complete, and a cache can still say so after the next scale-up.
// With the argument "fixed", it first reads "app" from the server.
import { call, follow, has, parts as configMaps, secrets } from './client.js';

const appCache = new Map();

async function reconcile() {
  const app = appCache.get('app');
  if (app === undefined) return;
  const { replicas, ready } = app.data;
  if (ready !== replicas)
    return call('PUT', `${configMaps}/app`, { ...app, data: { replicas, ready: replicas } });
  if (replicas === '2') return call('POST', secrets, { metadata: { name: 'volume-1' } }, 409);
  const current = has('fixed') ? await call('GET', `${configMaps}/app`) : app;
  if (current.metadata.resourceVersion === app.metadata.resourceVersion)
    await call('DELETE', `${secrets}/volume-1`, {}, 404);
}

let work = Promise.resolve();
await follow(configMaps, appCache, () => {
  work = work.then(reconcile).catch((error) => console.error(error.message));
});
