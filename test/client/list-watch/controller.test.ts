import { afterAll, beforeAll, beforeEach, describe, expect, it } from '@jest/globals';
import { connect, runController } from '../../../client/index.js';
import { startCluster } from '../../../cluster/index.js';
import { onTestFinished } from '../../support/cleanup.js';
import { until } from '../../support/until.js';
import { websiteCrd, websites } from '../websites.js';
import { ManualClock } from './manual-clock.js';

const secrets = { apiVersion: 'v1', kind: 'Secret' };
const applyWebsite = (name, version = 1) =>
  client.apply({ ...websites, metadata: { name }, spec: { version } });
const referenceTo = ({ apiVersion, kind, metadata: { name, uid } }) => ({
  apiVersion,
  kind,
  name,
  uid,
});
const applySecret = (...owners) =>
  client.apply({
    ...secrets,
    metadata: { name: 'owned', ownerReferences: owners.map(referenceTo) },
  });

let cluster, client, clock, stop, calls, errors;
beforeAll(async () => {
  cluster = await startCluster({ crds: websiteCrd });
  client = await connect({ kubeconfig: cluster.kubeconfig });
});
afterAll(() => cluster.stop());
beforeEach(async () => {
  await cluster.reset();
  [clock, stop, calls, errors] = [new ManualClock(), new AbortController(), [], []];
});

function run(reconcile = () => undefined, options = {}) {
  onTestFinished(() => stop.abort());
  return runController(client, {
    for: websites,
    owns: [secrets],
    reconcile(object) {
      calls.push(`${object.metadata.name}${object.spec.version ?? ''}`);
      return reconcile(object);
    },
    onError: ({ message }) => errors.push(message),
    signal: stop.signal,
    clock,
    ...options,
  });
}

async function expectCalls(...expected) {
  await until(() => calls.length >= expected.length);
  expect(calls.splice(0)).toEqual(expected);
}

describe('runController', () => {
  it('reconciles the old and the new owners of an object that changes', async () => {
    const [a, b] = [await applyWebsite('a'), await applyWebsite('b')];
    void run();
    await expectCalls('a1', 'b1');
    await applySecret(a);
    await expectCalls('a1');
    const secret = await applySecret(b);
    await expectCalls('b1', 'a1');
    await client.delete(secret);
    await expectCalls('b1');
  });

  it('finds a cluster-scoped owner', async () => {
    const namespaces = { apiVersion: 'v1', kind: 'Namespace' };
    void run(undefined, { for: { ...namespaces, fieldSelector: 'metadata.name=default' } });
    await expectCalls('default');
    await applySecret(await client.get({ ...namespaces, name: 'default' }));
    await expectCalls('default');
  });

  it('reconciles an object once more, in its last state, after changes during a call', async () => {
    const finishers = [];
    void run(() => new Promise((resolve) => finishers.push(resolve)));
    await applyWebsite('a');
    await expectCalls('a1');
    await applyWebsite('a', 2);
    await applyWebsite('a', 3);
    await applyWebsite('b');
    await expectCalls('b1');
    finishers[0]();
    await expectCalls('a3');
  });

  it('reports a failure, and tries again with backoff and an unchanged object', async () => {
    await applyWebsite('a');
    void run((website) => {
      website.spec.version++;
      if (errors.length < 2) throw new Error('not yet');
    });
    expect([await clock.skipBackoff(), await clock.skipBackoff()]).toEqual([100, 200]);
    await expectCalls('a1', 'a1', 'a1');
    expect(errors).toEqual(Array(2).fill('cannot reconcile Website default/a: not yet'));
  });

  it('honors the last requeueAfterMs, until the object is deleted', async () => {
    await applyWebsite('a');
    void run(({ spec }) => ({ requeueAfterMs: spec.version * 1000 }));
    await expectCalls('a1');
    const website = await applyWebsite('a', 2);
    await expectCalls('a2');
    expect(clock.fireBackoffs()).toEqual([2000]);
    await expectCalls('a2');
    await client.delete(website);
    await applyWebsite('b', 3);
    await expectCalls('b3');
    expect(clock.fireBackoffs()).toEqual([3000]);
  });

  it('resolves after the signal when the running call has ended, and starts no other', async () => {
    for (const name of ['a', 'b']) await applyWebsite(name);
    const reconcile = async (website) => {
      stop.abort();
      await client.get(website);
      calls.push('ended');
      return { requeueAfterMs: 1000 };
    };
    await run(reconcile, { concurrency: 1 });
    expect(calls).toEqual(['a1', 'ended']);
    await until(() => clock.size === 0);
  });

  it('resolves for a signal that has already aborted', async () => {
    stop.abort();
    await expect(run()).resolves.toBeUndefined();
  });

  it('rejects and stops its informers if an owned kind is not served', async () => {
    const owns = [{ apiVersion: 'v1', kind: 'Secrets' }];
    await expect(run(undefined, { owns })).rejects.toThrow('cannot list Secrets: no matches');
    await until(() => clock.size === 0);
  });

  it("reports controller-runtime's name for requeueAfterMs", async () => {
    await applyWebsite('a');
    void run(() => ({ requeueAfter: 50 }));
    await until(() => errors.length === 1);
    expect(errors[0]).toContain('return requeueAfterMs, not requeueAfter');
  });

  it('rejects with an error that onError throws', async () => {
    await applyWebsite('a');
    const onError = (error) => {
      throw error;
    };
    await expect(run(() => ({ requeueAfterMs: '1s' }), { onError })).rejects.toThrow(
      "requeueAfterMs must be a number, not '1s'",
    );
  });

  it.each([
    [{ for: undefined }, 'expected runController(client, { for, reconcile })'],
    [{ owns: secrets }, 'for owns: expected an array'],
    [{ concurrency: 0 }, 'expected a positive integer'],
  ])('rejects the options %o', async (options, message) => {
    await expect(run(undefined, options)).rejects.toThrow(message);
  });
});
