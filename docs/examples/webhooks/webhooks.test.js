// Tests the webhooks through a real API server. The `webhookServiceUrl` option maps their Service
// to a local address.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import * as test from 'node:test';
import { testCluster } from 'frontdesk/testing';
import { webhookServer } from './webhooks.js';

/** Creates a key and a certificate. In a cluster, cert-manager would issue them. */
const request = 'req -x509 -newkey rsa:2048 -nodes -subj /CN=website-webhooks -keyout - -out -';
const pem = execFileSync('openssl', request.split(' '), { stdio: 'pipe' });

const server = webhookServer({ cert: pem, key: pem }).listen(0, '127.0.0.1');
await once(server, 'listening');
test.after(() => server.close());

const webhookServiceUrl = [`default/website-webhooks=https://127.0.0.1:${server.address().port}`];
const cluster = testCluster({ objects: ['config'], webhookServiceUrl }, test);

const website = {
  apiVersion: 'example.com/v1',
  kind: 'Website',
  metadata: { name: 'shop' },
  spec: { domain: 'shop.example' },
};

test.it('a Website has two replicas unless it says otherwise', async () => {
  const { spec } = await cluster.client().create(website);
  assert.deepEqual(spec, { domain: 'shop.example', replicas: 2 });
});

test.it('the domains of others are refused', async () => {
  const stolen = { ...website, spec: { domain: 'kubernetes.io' } };
  await assert.rejects(cluster.client().create(stolen), /must end with \.example/);
});

test.it('v1beta1 has another name for the domain, and the same rules', async () => {
  const old = { ...website, apiVersion: 'example.com/v1beta1', spec: { host: 'shop.example' } };
  const { spec } = await cluster.client().create(old);
  assert.deepEqual(spec, { host: 'shop.example', replicas: 2 });
  assert.equal((await cluster.client().get(website)).spec.domain, 'shop.example');
});
