// Sets the status of the Widgets in all namespaces. Like controller-runtime, it stays up while their
// CRD is missing. With "tenant", it first creates the namespace "shop", which must not exist yet.
import { setTimeout as sleep } from 'node:timers/promises';
import { call, follow, has } from '../client.js';

const api = '/apis/example.com/v1';
console.log('an unrelated line');
if (has('tenant')) await call('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
while (!(await call('GET', `${api}/widgets`).catch(() => false))) await sleep(10_000);
const cache = new Map();
await follow(`${api}/widgets`, cache, () => {
  for (const [name, { metadata }] of cache) {
    const path = `${api}/namespaces/${metadata.namespace}/widgets/${name}/status`;
    void call('PATCH', path, { status: { seen: true } }, 404);
  }
});
