// The API client of the test controllers. It has no dependencies, so that they start quickly.
import { readFileSync } from 'node:fs';
import { request } from 'node:https';
import { createInterface } from 'node:readline';
import { json } from 'node:stream/consumers';

export const has = (bug) => process.argv.includes(bug);
const kubeconfig = readFileSync(process.env.KUBECONFIG, 'utf8');
const field = (name) => new RegExp(`${name}: "?([^"\\s]+)`).exec(kubeconfig)[1];
const [ca, cert, key] = ['certificate-authority', 'client-certificate', 'client-key'].map((name) =>
  Buffer.from(field(`${name}-data`), 'base64'),
);
export const namespace = `namespaces/${field('namespace')}`;
export const widgets = `/apis/example.com/v1/${namespace}/widgets`;
export const [parts, secrets] = ['configmaps', 'secrets'].map(
  (name) => `/api/v1/${namespace}/${name}`,
);

const send = (method, path, body) =>
  new Promise((resolve, reject) => {
    const type = method === 'PATCH' ? 'merge-patch+json' : 'json';
    const text = JSON.stringify(body) ?? '';
    const headers = { 'Content-Type': `application/${type}`, 'Content-Length': text.length };
    const options = { method, ca, cert, key, headers };
    request(field('server') + path, options, resolve)
      .on('error', reject)
      .end(text);
  });

export async function call(method, path, body, expected) {
  const response = await send(method, path, body);
  const result = await json(response);
  if (response.statusCode >= 400 && response.statusCode !== expected) throw Error(result.message);
  return result;
}

export async function follow(path, cache, onEvent) {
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
