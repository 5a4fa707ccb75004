// Tests the manifests. The cluster starts only if the API server accepts them, and the tests below
// check the rest.
import assert from 'node:assert/strict';
import * as test from 'node:test';
import { testCluster } from 'frontdesk/testing';

const cluster = testCluster({ objects: ['manifests'] }, test);
const service = { apiVersion: 'v1', kind: 'Service', name: 'web' };
const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', name: 'web' };

test.it('the Service finds the pods of the Deployment', async () => {
  const { spec } = await cluster.client().get(service);
  const { labels } = (await cluster.client().get(deployment)).spec.template.metadata;
  assert.deepEqual({ ...labels, ...spec.selector }, labels);
});

test.it('the Service leads to a port that they open', async () => {
  const [{ targetPort }] = (await cluster.client().get(service)).spec.ports;
  const [{ ports }] = (await cluster.client().get(deployment)).spec.template.spec.containers;
  assert.ok(ports.some(({ containerPort }) => containerPort === targetPort));
});
