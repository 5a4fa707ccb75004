// The client that runs during a recovery procedure; see procedure.sh. It keeps creating ConfigMaps,
// and caches them as client-go's reflector does: it resumes its watch after any break, and lists
// again only after an error event. The arguments are kubeconfigs, which it tries in turn.
import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { ApiClient, type Json } from '../support/clients/api-client.ts';

const configMaps = '/api/v1/namespaces/default/configmaps';
const selected = `${configMaps}?labelSelector=watched`;
const intervalMs = 200;
const requestTimeoutMs = 10_000;
const catchUpTimeoutMs = 30_000;
const kubeconfigs = process.argv.slice(2);
const stateFile = (name: string) => join(process.env['STATE']!, name);

const acknowledged: string[] = [];
/** The resourceVersion of each object, by name. */
let cache = new Map<string, string>();
let watchFrom: string | undefined;

/** Repeats `work` until it succeeds, with a new connection to the next server each time. */
async function withRetries(work: (api: ApiClient) => Promise<void>, timeoutMs = Infinity) {
  const deadlineMs = performance.now() + timeoutMs;
  for (let attempt = 0; ; attempt++) {
    let api: ApiClient | undefined;
    try {
      const kubeconfig = readFileSync(kubeconfigs[attempt % kubeconfigs.length]!, 'utf8');
      api = new ApiClient(/server: (\S+)/.exec(kubeconfig)![1]!, kubeconfig);
      await work(api);
      return;
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
    } finally {
      api?.close();
    }
    await delay(intervalMs);
  }
}

async function list(api: ApiClient) {
  const response = await api.get(selected, { signal: AbortSignal.timeout(requestTimeoutMs) });
  assert.equal(response.code, 200, response.text);
  const { items, metadata } = response.json;
  const objects = new Map<string, string>(
    items.map((item: Json) => [item['metadata'].name, item['metadata'].resourceVersion]),
  );
  return { objects, resourceVersion: String(metadata.resourceVersion) };
}

async function watch(api: ApiClient): Promise<never> {
  if (watchFrom === undefined) ({ objects: cache, resourceVersion: watchFrom } = await list(api));
  const stream = await api.watch(`${selected}&watch=1&resourceVersion=${watchFrom}`);
  for (;;) {
    const { type, object } = await stream.next();
    if (type === 'ERROR') {
      watchFrom = undefined;
      throw new Error(object['message']);
    }
    const { name, resourceVersion } = object['metadata'];
    if (type === 'DELETED') cache.delete(name);
    else cache.set(name, resourceVersion);
    watchFrom = resourceVersion;
  }
}

async function writeUntilChecked(api: ApiClient): Promise<void> {
  while (!existsSync(stateFile('check'))) {
    const metadata = { generateName: 'watched-', labels: { watched: 'true' } };
    const signal = AbortSignal.timeout(requestTimeoutMs);
    const response = await api.post(configMaps, { metadata }, { signal });
    assert.equal(response.code, 201, response.text);
    const { name } = response.json['metadata'];
    acknowledged.push(name);
    appendFileSync(stateFile('acknowledged'), `${name}\n`);
    await delay(intervalMs);
  }
}

async function check(api: ApiClient): Promise<void> {
  const { objects } = await list(api);
  const required = acknowledged.slice(0, Number(readFileSync(stateFile('check'), 'utf8')));
  const missing = required.filter((name) => !objects.has(name));
  assert.deepEqual(missing, [], `acknowledged writes are missing: ${missing.join(' ')}`);
  assert.deepEqual(cache, objects, "the watcher's cache differs from the stored objects");
}

void withRetries(watch);
await withRetries(writeUntilChecked);
await withRetries(check, catchUpTimeoutMs);
process.exit(0);
