// Runs a server Pod for each Widget, with a token, a configuration, and a record that a finalizer
// removes. It is correct unless its arguments name bugs, none of which the default faults find.
import { call, follow, has, namespace, parts, secrets, widgets } from './client.js';

const pods = `/api/v1/${namespace}/pods`;
const [widgetCache, secretCache] = [new Map(), new Map()];
const deletedAt = new Map();

async function read(path) {
  const object = await call('GET', path, undefined, 404);
  return object.code === 404 ? undefined : object;
}

async function finalize({ metadata: { name, uid, finalizers, resourceVersion } }) {
  if (!finalizers?.length) return;
  const record = await read(`${parts}/${name}-record`);
  if (record?.data.owner === uid || has('deletes-by-name'))
    await call('DELETE', `${parts}/${name}-record`, {}, 404);
  const metadata = { finalizers: null, resourceVersion };
  await call('PATCH', `${widgets}/${name}`, { metadata }, 404);
  deletedAt.set(name, Date.now());
}

/** The annotation names the Pod that has yet to be restarted for this configuration. */
async function configure({ metadata: { name }, spec }, ownerReferences) {
  const path = `${parts}/${name}`;
  let config = await read(path);
  const size = Math.max(spec.size, has('never-shrinks') ? Number(config?.data.size ?? 0) : 0);
  const data = { ...(has('keeps-keys') && config?.data), size: String(size) };
  if (size > 1) data.clustered = 'true';
  const metadata = { name, ownerReferences };
  config ??= await call('POST', parts, { metadata, data });
  let outdated = config.metadata.annotations?.restart;
  if (Object.keys({ ...data, ...config.data }).some((key) => config.data[key] !== data[key])) {
    outdated = (await read(`${pods}/${name}`))?.metadata.uid;
    const annotations = has('forgets-restart') ? {} : { restart: outdated };
    await call('PUT', path, { metadata: { ...metadata, annotations }, data });
  }
  if (outdated === undefined) return;
  if ((await read(`${pods}/${name}`))?.metadata.uid === outdated)
    await call('DELETE', `${pods}/${name}`, { gracePeriodSeconds: 0 });
  await call('PATCH', path, { metadata: { annotations: null } });
}

async function runServer(name, ownerReferences) {
  const labels = { version: has('old') ? '1' : '2' };
  const spec = { containers: [{ name: 'server', image: 'server' }] };
  const pod = await read(`${pods}/${name}`);
  if (pod === undefined)
    await call('POST', pods, { metadata: { name, labels, ownerReferences }, spec });
  else if (pod.metadata.labels.version === labels.version) return;
  else if (has('replaces-pods')) await call('DELETE', `${pods}/${name}`, {});
  else if (has('edits-pods')) await call('PATCH', `${pods}/${name}`, { spec: { hostname: 'a' } });
}

async function reconcile(widget) {
  const { name, uid, deletionTimestamp, finalizers } = widget.metadata;
  if (deletionTimestamp) return finalize(widget);
  if (has('remembers-deletion') && Date.now() - deletedAt.get(name) < 4500) return;
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Widget', name, uid }];
  if (has('pauses') && !finalizers) await new Promise((resolve) => setTimeout(resolve, 700));
  const tokens = has('cached-token') ? [...secretCache.values()] : (await read(secrets)).items;
  if (!tokens.some(({ metadata }) => metadata.ownerReferences[0].uid === uid))
    await call('POST', secrets, { metadata: { generateName: `${name}-`, ownerReferences } });
  const record = { metadata: { name: `${name}-record` }, data: { owner: uid } };
  if (has('late-finalizer')) await call('POST', parts, record, 409);
  const metadata = { uid, finalizers: ['example.com/record'] };
  if (!finalizers) await call('PATCH', `${widgets}/${name}`, { metadata });
  const { data } = (await read(`${parts}/${name}-record`)) ?? (await call('POST', parts, record));
  if (data.owner !== uid) await call('PUT', `${parts}/${name}-record`, record);
  await configure(widget, ownerReferences);
  await runServer(name, ownerReferences);
  const phases = ['Pending', 'Starting', 'Ready'];
  if (has('stuck-at-starting') && widget.status?.phase === 'Starting') return;
  for (const phase of phases.slice(phases.indexOf(widget.status?.phase) + 1))
    await call('PATCH', `${widgets}/${name}/status`, { status: { phase } });
}

let [work, isScheduled] = [Promise.resolve(), false];
function schedule() {
  if (isScheduled) return;
  isScheduled = true;
  work = work.then(async () => {
    isScheduled = false;
    try {
      const terminating = [...widgetCache.values()].filter((it) => it.metadata.deletionTimestamp);
      if (has('deletes-by-name')) for (const it of terminating) await finalize(it).catch(() => {});
      for (const widget of (await read(widgets)).items) await reconcile(widget);
    } catch (error) {
      console.error(`reconcile failed: ${error.message}`);
      setTimeout(schedule, has('edits-pods') ? 2000 : 50);
    }
  });
}

await new Promise((resolve) => void follow(secrets, secretCache, () => (resolve(), schedule())));
void follow(widgets, widgetCache, schedule);
void follow(pods, new Map(), schedule);
if (!has('ignores-config')) void follow(parts, new Map(), schedule);
