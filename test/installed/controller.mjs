// The controller of the smoke test. While the ConfigMap "source" exists, it creates the Secrets "first"
// and "second". With the argument `trusts-first`, it takes the first as proof that the second exists.
import { appendFileSync } from 'node:fs';
import { setTimeout as delay } from 'node:timers/promises';
import {
  call,
  has,
  parts as configMaps,
  secrets,
} from '../checkers/test-controller/inputs/client.js';

async function namesIn(collection) {
  const { items } = await call('GET', collection);
  return items.map(({ metadata }) => metadata.name);
}

async function reconcile() {
  if (!(await namesIn(configMaps)).includes('source')) return;
  const existing = await namesIn(secrets);
  if (has('trusts-first') && existing.includes('first')) return;
  for (const name of ['first', 'second'])
    if (!existing.includes(name)) await call('POST', secrets, { metadata: { name } });
}

appendFileSync('controller-pids.txt', `${process.pid}\n`);
for (;;) {
  await reconcile().catch((error) => console.error(error.message));
  await delay(100);
}
