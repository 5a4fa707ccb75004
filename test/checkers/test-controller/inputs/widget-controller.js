// Keeps a password Secret and `spec.size` ConfigMaps with generated names for each Widget. It is
// correct unless its arguments name bugs. It has no dependencies, so that it starts quickly.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer, request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';

const has = (bug) => process.argv.includes(bug);
const kubeconfig = readFileSync(process.env.KUBECONFIG, 'utf8');
const field = (name) => new RegExp(`${name}: "?([^"\\s]+)`).exec(kubeconfig)[1];
const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map((name) =>
  Buffer.from(field(`${name}-data`), 'base64'),
);
const namespace = `namespaces/${field('namespace')}`;
const widgets = `/apis/example.com/v1/${namespace}/widgets`;
const [parts, secrets] = ['configmaps', 'secrets'].map((name) => `/api/v1/${namespace}/${name}`);

const send = (method, path, body) =>
  new Promise((resolve, reject) => {
    const type = method === 'PATCH' ? 'merge-patch+json' : 'json';
    const options = { method, ca, cert, key, headers: { 'Content-Type': `application/${type}` } };
    request(field('server') + path, options, resolve)
      .on('error', reject)
      .end(JSON.stringify(body));
  });

async function call(method, path, body, expected) {
  const response = await send(method, path, body);
  const result = await json(response);
  if (response.statusCode >= 400 && response.statusCode !== expected) throw Error(result.message);
  return result;
}

async function follow(path, cache, onEvent) {
  do {
    const list = await call('GET', `${path}?resourceVersion=0`);
    cache.clear();
    for (const item of list.items) cache.set(item.metadata.name, item);
    onEvent();
    const input = await send(
      'GET',
      `${path}?watch=1&resourceVersion=${list.metadata.resourceVersion}`,
    );
    for await (const line of createInterface({ input })) {
      const { type, object } = JSON.parse(line);
      if (type === 'DELETED') cache.delete(object.metadata.name);
      else if (type !== 'ERROR') cache.set(object.metadata.name, object);
      if (type !== 'ERROR') onEvent();
    }
  } while (!has('no-reconnect'));
}

const [widgetCache, partCache] = [new Map(), new Map()];
let [hasFailed, hasSetPassword] = [false, false];

async function reconcile(widget) {
  const { name, uid, resourceVersion } = widget.metadata;
  const { size } = widget.spec;
  const ownerReferences = [{ apiVersion: 'example.com/v1', kind: 'Widget', name, uid }];
  const setStatus = (status, metadata) =>
    call('PATCH', `${widgets}/${name}/status`, { metadata, status });
  if (has('status-first')) {
    if (widget.status?.size === size) return;
    await setStatus({ size });
  }
  const secret = {
    metadata: { name, ...(!has('no-owner') && { ownerReferences }) },
    stringData: { password: randomUUID() },
  };
  const { code } = await call('POST', secrets, secret, 409);
  const isReset = has('password-at-start') ? !hasSetPassword : has('password-twice') && hasFailed;
  if (code === 409 && isReset) await call('PUT', `${secrets}/${name}`, secret);
  hasSetPassword = true;
  if (has('password-twice')) hasFailed = false;
  const all = has('trusts-cache') ? [...partCache.values()] : (await call('GET', parts)).items;
  const own = all.filter(({ metadata }) => metadata.generateName === `${name}-`);
  for (let count = own.length; count < size; count++) {
    const part = await call('POST', parts, {
      metadata: { generateName: `${name}-`, ownerReferences },
    });
    if (has('trusts-cache')) void delay(200).then(schedule);
    else own.push(part);
  }
  for (const { metadata } of own.splice(size))
    await call('DELETE', `${parts}/${metadata.name}`, {}, 404);
  if (widget.status?.size !== size)
    await setStatus({ size, updatedAt: new Date().toISOString() }, { resourceVersion });
  if (has('restless') || (has('restless-after-error') && hasFailed))
    await setStatus({ attempt: randomUUID() });
  if (has('late')) {
    if (isFirstPass) await setStatus({ phase: 'Ready' });
    else void delay(1500).then(() => setStatus({ phase: 'Ready' }).catch(() => {}));
  }
}

let work = Promise.resolve();
let isFirstPass = true;
function schedule() {
  work = work.then(async () => {
    try {
      const all = has('trusts-cache') ? widgetCache.values() : (await call('GET', widgets)).items;
      for (const widget of all) await reconcile(widget);
    } catch (error) {
      console.error(`reconcile failed: ${error.message}`);
      if (has('panics')) process.exit(2);
      hasFailed = true;
      // This is correct, because the write that caused a conflict also causes an event.
      if (!has('awaits-event') || !/has been modified/.test(error.message))
        setTimeout(schedule, 50);
    }
    isFirstPass = false;
  });
}

/** The arguments after `webhook` are the port and the certificate directory. */
if (has('webhook')) {
  const [port, directory] = process.argv.slice(process.argv.indexOf('webhook') + 1);
  const [cert, key] = ['crt', 'key'].map((type) => readFileSync(`${directory}/tls.${type}`));
  createServer({ cert, key }, async (incoming, response) => {
    const { request, ...review } = await json(incoming);
    const patch = btoa(JSON.stringify([{ op: 'add', path: '/spec/size', value: 3 }]));
    const result = { uid: request.uid, allowed: true, patchType: 'JSONPatch', patch };
    response.setHeader('Content-Type', 'application/json');
    response.end(JSON.stringify({ ...review, response: result }));
  }).listen(Number(port), '127.0.0.1');
}

setInterval(() => {}, 60_000);
if (has('lease-elsewhere')) {
  const leases = '/apis/coordination.k8s.io/v1/namespaces/system/leases';
  await call('POST', leases, { metadata: { name: 'lock' } }).catch(() => delay(600_000));
}
void follow(widgets, widgetCache, schedule);
if (has('trusts-cache')) void follow(parts, partCache, schedule);
