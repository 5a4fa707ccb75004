// Tests the operator against a real API server. There is no Deployment controller, so the tests set
// each Deployment's status themselves.
import { KubeConfig, type KubernetesObject, type V1Deployment } from '@kubernetes/client-node';
import { testCluster } from 'frontdesk/testing';
import * as vitest from 'vitest';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { whileLeading } from './leader.ts';
import { WebsiteOperator, type Website } from './operator.ts';

const cluster = testCluster({ objects: ['config'] }, vitest);

const website = {
  apiVersion: 'example.com/v1',
  kind: 'Website',
  metadata: { name: 'shop' },
  spec: { domain: 'shop.example', image: 'nginx', replicas: 2 },
};
const deployment = { apiVersion: 'apps/v1', kind: 'Deployment', metadata: { name: 'shop' } };

/** The state of a fake domain registrar. */
const claimed = new Set<string>();
const domains = {
  claim: async (domain: string) => void claimed.add(domain),
  release: async (domain: string) => void claimed.delete(domain),
};

let config: KubeConfig;
let operator: WebsiteOperator;

beforeEach(async () => {
  config = new KubeConfig();
  // Use the permissions in config/website.rbac.yaml, so that a missing one fails a test.
  const account = 'system:serviceaccount:default:website-operator';
  config.loadFromString(await cluster.addUser({ name: account }));
  operator = new WebsiteOperator(config, domains);
  await operator.start();
});
afterEach(() => operator.stop());

it('runs a Deployment for a Website', async () => {
  await cluster.client().create(website);
  const made = await cluster.until<V1Deployment>(deployment);
  expect(made.spec?.replicas).toBe(2);
  expect(made.metadata.ownerReferences).toMatchObject([{ kind: 'Website', name: 'shop' }]);
  expect(claimed).toContain('shop.example');
});

it('tells in the status how many replicas are ready', async () => {
  const client = cluster.client();
  await client.create(website);
  await cluster.until(deployment);
  const status = { replicas: 2, readyReplicas: 1 };
  await client.subresource(deployment, 'status').patch({ status });
  await cluster.until<Website>(website, (found) => found.status?.readyReplicas === 1);
});

it('takes back what somebody else changes', async () => {
  const client = cluster.client('meddler', ['system:masters']);
  await client.create(website);
  await cluster.until(deployment);
  await client.patch(deployment, { spec: { replicas: 9 } });
  await cluster.until<V1Deployment>(deployment, ({ spec }) => spec?.replicas === 2);
});

it('leaves nothing behind when a Website is deleted', async () => {
  const client = cluster.client();
  await client.create(website);
  await cluster.until<Website>(website, ({ status }) => status);
  await client.delete(website);
  await cluster.untilGone(website);
  expect(claimed).not.toContain('shop.example');
  // The garbage collector runs here too, and deletes the Deployment along with its owner.
  await cluster.untilGone(deployment);
});

it('one candidate leads, and when it stops the next', async () => {
  const log: string[] = [];
  const lease = { apiVersion: 'coordination.k8s.io/v1', kind: 'Lease', metadata: { name: 'lead' } };
  const candidate = (identity: string) => {
    const stopping = new AbortController();
    const election = { namespace: 'default', name: 'lead', identity, durationSeconds: 1 };
    const start = async () => {
      log.push(`${identity} leads`);
      return { stop: async () => void log.push(`${identity} stops`) };
    };
    const ended = whileLeading(config, election, start, stopping.signal);
    return { stop: () => (stopping.abort(), ended) };
  };
  const isLedBy = (identity: string) =>
    cluster.until<KubernetesObject & { spec: { holderIdentity: string } }>(
      lease,
      ({ spec }) => spec.holderIdentity === identity,
    );
  const first = candidate('first');
  await isLedBy('first');
  const second = candidate('second');
  await first.stop();
  await isLedBy('second');
  await second.stop();
  expect(log).toEqual(['first leads', 'first stops', 'second leads', 'second stops']);
});
