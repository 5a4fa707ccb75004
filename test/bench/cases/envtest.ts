// An operator's test suite under envtest: it installs large CRDs and two webhooks, starts informers,
// and takes each object through its life. frontdesk runs with and without --embedded-store.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { startWebhook, type WebhookServer } from '../../support/mock-servers/webhook-server.ts';
import type { Case, Measurement } from '../case.ts';
import { repeat, type Request } from '../client.ts';
import { measureControlPlane, poll, type Programs } from '../envtest-control-plane.ts';
import { Http2Client, type Endpoint } from '../http2-client.ts';
import { group, operatorCrd, operatorObject, pluralOf } from '../operator-crd.ts';
import type { Server, Usage } from '../server.ts';
import { inBuild } from './new-process.ts';

const kinds = ['Training', 'Serving', 'Pipeline', 'Notebook', 'Sweep', 'Batch', 'Stream', 'Query'];
/** A suite installs more CRDs than it uses. */
const usedKinds = kinds.slice(0, 3);
const objectsPerTest = 4;
const conditionTypes = ['Admitted', 'Running', 'Finished'];

const collectionOf = (kind: string, namespace?: string): string =>
  `/apis/${group}/v1${namespace === undefined ? '' : `/namespaces/${namespace}`}/${pluralOf(kind)}`;

const json = async (
  client: Http2Client,
  method: Request['method'],
  path: string,
  body?: object,
) => {
  const contentType = method === 'PATCH' ? 'application/merge-patch+json' : 'application/json';
  return JSON.parse((await client.send({ method, path, body, contentType })).toString());
};

const setPriority = [{ op: 'add', path: '/spec/priority', value: 100 }];
const priorityPatch = Buffer.from(JSON.stringify(setPriority)).toString('base64');

function review({ request: { object } }, path: string): object {
  if (path.startsWith('/validate')) return { allowed: object.metadata.name !== 'denied' };
  if (object.spec.priority !== undefined) return { allowed: true };
  return { allowed: true, patchType: 'JSONPatch', patch: priorityPatch };
}

async function install(client: Http2Client, { url, caBundle }: WebhookServer): Promise<void> {
  const crds = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions';
  for (const kind of kinds) await json(client, 'POST', crds, operatorCrd(kind));
  await poll(async () => {
    const { resources } = await json(client, 'GET', `/apis/${group}/v1`);
    assert.equal(resources.filter(({ name }) => !name.includes('/')).length, kinds.length);
  });
  for (const [type, path] of [
    ['mutating', 'mutate'],
    ['validating', 'validate'],
  ]) {
    const operations = ['CREATE', 'UPDATE'];
    const webhook = {
      name: `${path}.${group}`,
      clientConfig: { url: `${url}/${path}`, caBundle },
      rules: [{ operations, apiGroups: [group], apiVersions: ['v1'], resources: ['*'] }],
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    };
    const configurations = `/apis/admissionregistration.k8s.io/v1/${type}webhookconfigurations`;
    await json(client, 'POST', configurations, { metadata: { name: path }, webhooks: [webhook] });
  }
  // kube-apiserver calls a new webhook only after a delay.
  const dryRun = `${collectionOf(kinds[0]!, 'default')}?dryRun=All`;
  const denied = operatorObject(kinds[0]!, 'denied');
  await poll(() => assert.rejects(json(client, 'POST', dryRun, denied), /denied the request/));
}

/** Lists and watches a kind. `deleted` resolves when `count` objects have been deleted. */
async function startInformer(client: Http2Client, kind: string, count: number) {
  const path = collectionOf(kind);
  const { metadata } = await json(client, 'GET', `${path}?limit=500&resourceVersion=0`);
  const query = `watch=true&allowWatchBookmarks=true&resourceVersion=${metadata.resourceVersion}`;
  // kube-apiserver responds with 429 until the kind's watch cache is ready, and client-go retries.
  const input = await poll(() => client.watch(`${path}?${query}`));
  async function waitForDeletions(): Promise<void> {
    let remaining = count;
    for await (const line of createInterface({ input }))
      if (line.startsWith('{"type":"DELETED"') && --remaining === 0) return;
    throw new Error(`the watch of ${path} has ended early`);
  }
  return { deleted: waitForDeletions() };
}

/** Sends what a test and its controller send for one object. */
async function runLifecycle(client: Http2Client, namespace: string, kind: string, name: string) {
  const collection = collectionOf(kind, namespace);
  const path = `${collection}/${name}`;
  const created = await json(client, 'POST', collection, operatorObject(kind, name));
  assert.equal(created.spec.priority, 100);
  let object = await json(client, 'PATCH', path, { metadata: { finalizers: [`${group}/usage`] } });
  const conditions = [];
  for (const type of conditionTypes) {
    const lastTransitionTime = new Date().toISOString().replace(/\.\d+/, '');
    conditions.push({ type, status: 'True', reason: type, message: type, lastTransitionTime });
    await json(client, 'PUT', `${path}/status`, { ...object, status: { conditions } });
    object = await json(client, 'GET', path);
  }
  await json(client, 'PUT', path, { ...object, spec: { ...object.spec, suspend: true } });
  await client.send({
    method: 'PATCH',
    path: `${path}/status?fieldManager=controller&force=true`,
    contentType: 'application/apply-patch+yaml',
    body: { apiVersion: object.apiVersion, kind, metadata: { name }, status: { ready: 2 } },
  });
  await json(client, 'DELETE', path);
  await json(client, 'PATCH', path, { metadata: { finalizers: null } });
}

async function runSuite(endpoint: Endpoint, testsPerKind: number): Promise<void> {
  const webhook = await startWebhook(review);
  const client = new Http2Client(endpoint);
  await poll(() => json(client, 'GET', '/api/v1/namespaces/default'));
  await install(client, webhook);
  const informers = await Promise.all(
    usedKinds.map((kind) => startInformer(client, kind, testsPerKind * objectsPerTest)),
  );
  for (let test = 0; test < testsPerKind * usedKinds.length; test++) {
    const [namespace, kind] = [`test-${test}`, usedKinds[test % usedKinds.length]!];
    await json(client, 'POST', '/api/v1/namespaces', { metadata: { name: namespace } });
    const invalid = operatorObject(kind, 'invalid', 0);
    await assert.rejects(
      json(client, 'POST', collectionOf(kind, namespace), invalid),
      /failed rule/,
    );
    await repeat(objectsPerTest, 2, (at) => runLifecycle(client, namespace, kind, `object-${at}`));
    await json(client, 'DELETE', `/api/v1/namespaces/${namespace}`);
  }
  await Promise.all(informers.map(({ deleted }) => deleted));
  client.close();
  await webhook.close();
}

function writeAssets(server: Server, name: string, ...flags: string[]): Programs {
  const directory = join(server.directory, name);
  execFileSync(process.execPath, [
    inBuild(server, 'main.js'),
    'envtest-assets',
    ...flags,
    directory,
  ]);
  return { etcd: join(directory, 'etcd'), apiserver: join(directory, 'kube-apiserver') };
}

const toMeasurements = (label: string, { cpuMs, elapsedMs }: Usage): Measurement[] => [
  { label: `${label}: CPU`, value: cpuMs / 1000, unit: 's' },
  { label: `${label}: elapsed`, value: elapsedMs / 1000, unit: 's' },
];

const embeddedLabel = 'envtest suite with --embedded-store';
const plainLabel = 'envtest suite';

export const envtest: Case = {
  name: 'envtest',
  isOptional: true,
  // The runner's server stays idle. It only gives the case its target and a directory.
  async prepare(server, scale) {
    const measure = (programs: Programs, testsPerKind = scale(10)) =>
      measureControlPlane(programs, server.directory, (it) => runSuite(it, testsPerKind));
    const { kind, isCurrentBuild, directory } = server.target;
    if (kind === 'real') {
      return async () => {
        const usage = await measure({ etcd: 'etcd', apiserver: 'kube-apiserver' });
        return [embeddedLabel, plainLabel].flatMap((label) => toMeasurements(label, usage));
      };
    }
    if (directory === undefined) return async () => [];
    const variants = new Map<string, Programs>();
    if (isCurrentBuild)
      variants.set(embeddedLabel, writeAssets(server, 'embedded', '--embedded-store'));
    variants.set(plainLabel, writeAssets(server, 'plain'));
    let hasCodeCache = false;
    return async () => {
      const measurements = [];
      for (const [label, programs] of variants) {
        // The first suite after an installation fills the code cache.
        if (!hasCodeCache) await measure(programs, 1);
        measurements.push(...toMeasurements(label, await measure(programs)));
      }
      hasCodeCache = true;
      return measurements;
    };
  },
};
