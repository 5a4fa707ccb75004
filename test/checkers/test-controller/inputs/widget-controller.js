// Keeps a password Secret and `spec.size` ConfigMaps with generated names for each Widget. It is
// correct unless its arguments name bugs.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { call, follow, has, parts, secrets, widgets } from './client.js';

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
if (has('configmap-lock')) {
  const renew = () => {
    const annotations = { 'control-plane.alpha.kubernetes.io/leader': String(Date.now()) };
    return { metadata: { name: 'lock', annotations } };
  };
  await call('POST', parts, renew(), 409);
  setInterval(() => call('PATCH', `${parts}/lock`, renew()), 200);
}
void follow(widgets, widgetCache, schedule);
if (has('trusts-cache')) void follow(parts, partCache, schedule);
