// A controller whose role lacks "create", which its apply of a new child needs.
import { call, loop, maps } from './client.mjs';

const child = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'child' } };
let hasTried = false;
await loop(async () => {
  if (hasTried || (await call('GET', `${maps}/app`)).code !== 200) return;
  hasTried = true;
  await call('PATCH', `${maps}/app`, { data: { seen: 'yes' } }, 'application/merge-patch+json');
  await call('PATCH', `${maps}/child?fieldManager=toy`, child, 'application/apply-patch+yaml');
});
