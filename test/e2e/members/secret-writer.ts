// Creates Secrets through a URL until SIGTERM, with the credentials in a pki directory, and never
// retries. It prints a dot for each, and at the end the failures and the number of lost writes.
import fs from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const [url, pki, password] = process.argv.slice(2);
const [ca, cert, key] = ['ca.crt', 'admin.crt', 'admin.key'].map((name) =>
  fs.readFileSync(join(pki, name)),
);
const tls = { ca, cert, key, servername: 'kubernetes' };
const headers = { 'Content-Type': 'application/json' };
const acknowledged = [];
const failures = [];
const stopping = new AbortController();
process.once('SIGTERM', () => stopping.abort());

async function send(agent, method, body) {
  const response = await new Promise((resolve, reject) => {
    request(`${url}/api/v1/namespaces/default/secrets`, { agent, method, headers }, resolve)
      .on('error', reject)
      .end(body);
  });
  const answer = await text(response);
  if (response.statusCode >= 300) throw new Error(answer);
  return JSON.parse(answer);
}

/** Each writer has a connection of its own, so that all members get writes. */
async function write() {
  const agent = new Agent({ ...tls, keepAlive: true });
  const body = JSON.stringify({ metadata: { generateName: 'write-' }, stringData: { password } });
  while (!stopping.signal.aborted) {
    await send(agent, 'POST', body).then(
      ({ metadata }) => acknowledged.push(metadata.name),
      (error) => failures.push(String(error)),
    );
    process.stdout.write('.');
    await sleep(100);
  }
  agent.destroy();
}

await Promise.all([write(), write(), write()]);
const { items } = await send(new Agent(tls), 'GET');
const stored = new Set(items.map(({ metadata }) => metadata.name));
const lost = acknowledged.filter((name) => !stored.has(name)).length;
console.log(`\n${JSON.stringify({ failures, lost })}`);
