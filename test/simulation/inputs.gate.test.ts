// Creates the manifests in inputs/, and expects what kube-controller-manager and kube-scheduler do.
import { readFileSync } from 'node:fs';
import { loadAll } from 'js-yaml';
import { eventsOf, simulatedCluster } from '../support/servers/reconcile.ts';
import { podTemplate } from '../support/objects/workloads.ts';

const cluster = simulatedCluster();
const inputs = new URL('inputs/', import.meta.url);
const get = (object) => cluster.client().get(object);
const list = async (kind, apiVersion = 'v1') =>
  (await cluster.client().list({ apiVersion, kind, namespace: 'default' })).items;
const phases = async (kind) => (await list(kind)).map(({ status }) => status.phase);
const conditionOf = ({ status }, wanted) => status.conditions.find(({ type }) => type === wanted);
const schedulingMessages = async () =>
  (await list('Pod')).flatMap((pod) => conditionOf(pod, 'PodScheduled').message ?? []);

/** Sends a request, and waits until the controllers are idle. */
async function send(verb, ...args) {
  await cluster.client()[verb](...args);
  await cluster.advanceTime(0);
}

async function create(file) {
  const documents = loadAll(readFileSync(new URL(file, inputs), 'utf8'));
  const objects = documents.flatMap((document) => document.items ?? document);
  for (const object of objects) await send('create', object);
  return objects;
}

test('a Pod that is deleted before it is scheduled fails, and its Job replaces it', async () => {
  const [job] = await create('gc-unscheduled.json');
  const [first] = await list('Pod');
  await send('delete', first);
  await cluster.advanceTime(11_000);
  expect((await get(job)).status).toMatchObject({ active: 1, failed: 1, terminating: 0 });
  await expect(get(first)).rejects.toMatchObject({ code: 404 });
});

test('a ReadWriteOncePod claim serves a second Pod only when the first is gone', async () => {
  await create('rwop.yaml');
  expect(await schedulingMessages()).toEqual([expect.stringContaining('ReadWriteOncePod')]);
  const running = (await list('Pod')).find(({ spec }) => spec.nodeName);
  await send('delete', running);
  expect((await phases('Pod')).sort()).toEqual(['Pending', 'Running']);
});

test("a volume's zone label keeps its Pod out of other zones", async () => {
  await create('sched-zone-label.json');
  expect(await schedulingMessages()).toEqual([
    "0/3 nodes are available: 1 node(s) had no available volume zone, 2 node(s) didn't match Pod's node affinity/selector.",
  ]);
});

test('a spread constraint with an empty selector blocks no Pod', async () => {
  await create('sched-spread-empty.json');
  expect(await phases('Pod')).toEqual(['Running', 'Running']);
});

test.each([
  ['does not bind a reserved volume that is too small', 'pv-prebound-small.json', ['Pending']],
  ['prefers the volume with the fewest access modes', 'pv-fewest-modes.json', ['Bound', 'Bound']],
  ['takes the class from the beta annotation', 'beta-class.yaml', ['Bound']],
])('the binder %s', async (_, file, expected) => {
  await create(file);
  expect(await phases('PersistentVolumeClaim')).toEqual(expected);
});

test('a released volume that nothing can delete fails with a message', async () => {
  const [volume, claim] = await create('pv-delete-nfs.json');
  await send('delete', claim);
  const { status } = await cluster.until(volume, ({ status }) => status.phase === 'Failed');
  expect(status.message).toBe(
    'error getting deleter volume plugin for volume "ownv": no deletable volume plugin matched',
  );
});

test('a StatefulSet without rollingUpdate restores a Pod that it has not yet updated', async () => {
  const [set] = await create('sts-nil-rolling.json');
  const { metadata } = podTemplate('a', { behavior: 'crash-loop' });
  const spec = { containers: [{ name: 'c', image: 'app:2' }] };
  await send('patch', set, { spec: { template: { metadata, spec } } });
  await send('delete', (await list('Pod'))[0]);
  const images = (await list('Pod')).map(({ spec }) => spec.containers[0].image);
  expect(images).toEqual(['app:1', 'app:1', 'app:2']);
});

test('two autoscalers of the same Pods are inactive until one is deleted', async () => {
  const [target, first, second] = await create('hpa-two.json');
  const { replicas } = (await get(target)).spec;
  await cluster.advanceTime(60_000);
  expect((await get(target)).spec.replicas).toBe(replicas);
  for (const hpa of [first, second])
    expect(conditionOf(await get(hpa), 'ScalingActive')).toMatchObject({
      status: 'False',
      reason: 'AmbiguousSelector',
    });
  await send('delete', second);
  expect(conditionOf(await get(first), 'ScalingActive').status).toBe('True');
});

test('a toleration counts from when the Pod is bound', async () => {
  const [, pod] = await create('taint-late-bind.json');
  await cluster.advanceTime(25_000);
  await send('patch', pod, { spec: { schedulingGates: null } });
  await cluster.advanceTime(10_000);
  expect(await phases('Pod')).toEqual(['Running']);
  await cluster.advanceTime(11_000);
  expect(await phases('Pod')).toEqual([]);
});

test('a CronJob that forbids concurrency waits for a terminating Job', async () => {
  const [cronJob] = await create('cron-forbid-term.json');
  const jobs = () => list('Job', 'batch/v1');
  await send('patch', cronJob, { spec: { suspend: false } });
  await cluster.advanceTime(60_000);
  const [job] = await jobs();
  await send('delete', job, { propagationPolicy: 'Foreground' });
  await cluster.advanceTime(120_000);
  expect((await jobs()).map(({ metadata }) => metadata.name)).toEqual([job.metadata.name]);
});

test('a CronJob whose schedule never fires gets a warning', async () => {
  const [cronJob] = await create('cron-never.json');
  expect(await eventsOf(cluster, cronJob)).toEqual([
    expect.stringMatching(/^InvalidSchedule: invalid schedule: 0 0 30 2 \*/),
  ]);
});

test('hand-written Endpoints are deleted with their Service, but may precede it', async () => {
  const [service, endpoints] = await create('ep-selectorless.json');
  await send('delete', service);
  await expect(get(endpoints)).rejects.toMatchObject({ code: 404 });
  await send('create', endpoints);
  expect((await get(endpoints)).subsets).toHaveLength(1);
});
