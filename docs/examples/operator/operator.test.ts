// Tests the operator against a real API server. Its nodes are simulated, so Deployments become ready,
// or fail as `podBehaviorRules` says, without containers.
import {
  KubeConfig,
  type KubernetesObject,
  type V1Deployment,
  type V1Pod,
} from '@kubernetes/client-node';
import { testCluster } from 'frontdesk/testing';
import * as vitest from 'vitest';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { whileLeading } from './leader.ts';
import { WebsiteOperator, type Website } from './operator.ts';

const cluster = testCluster(
  {
    objects: ['config'],
    simulatedNodes: 3,
    podBehaviorRules: [{ image: '*:broken', behavior: 'crash-loop' }],
  },
  vitest,
);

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

it('reports the ready replicas, and then comes to rest', async () => {
  await cluster.client().create(website);
  await cluster.until<Website>(website, ({ status }) => status?.readyReplicas === 2);
  await cluster.settled();
});

it('reports no ready replicas during a crash loop, and recovers with a new image', async () => {
  const client = cluster.client();
  await client.create({ ...website, spec: { ...website.spec, image: 'nginx:broken' } });
  await cluster.until(deployment);
  await cluster.advanceTime(60_000);
  await cluster.settled();
  const { items } = await client.list<V1Pod>({ apiVersion: 'v1', kind: 'Pod' });
  const reasons = items.map(({ status }) => status?.containerStatuses?.[0]?.state?.waiting?.reason);
  expect(reasons).toEqual(['CrashLoopBackOff', 'CrashLoopBackOff']);
  expect((await client.get<Website>(website)).status?.readyReplicas).toBe(0);

  await client.patch(website, { spec: { image: 'nginx' } });
  await cluster.until<Website>(website, ({ status }) => status?.readyReplicas === 2);
});

it('reverts a change to the Deployment', async () => {
  const client = cluster.client('meddler', ['system:masters']);
  await client.create(website);
  await cluster.until(deployment);
  await client.patch(deployment, { spec: { replicas: 9 } });
  await cluster.until<V1Deployment>(deployment, ({ spec }) => spec?.replicas === 2);
});

it('reconnects after its watch has failed', async () => {
  const match = { verb: 'watch', resource: 'websites' };
  const failure = cluster.inject({ match, times: 1, action: { type: 'error', code: 503 } });
  cluster.inject({ match, times: 1, optional: true, action: { type: 'watch-close' } });
  await failure.applied();
  await cluster.client().create(website);
  expect((await cluster.until<V1Deployment>(deployment, () => true, '15s')).spec?.replicas).toBe(2);
}, 20_000);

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

it('elects the next candidate when the leader stops', async () => {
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
