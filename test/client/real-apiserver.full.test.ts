// The client against a real kube-apiserver: broken connections, a restart, and flow control.
import * as fc from 'fast-check';
import { connect, kinds, startInformer } from '../../client/index.ts';
import { onTestFinished } from '../support/cleanup.ts';
import { program } from '../support/program.ts';
import { Relay, relayFaults } from '../support/network/relay.ts';
import { until } from '../support/until.ts';
import {
  describeWithRealCluster,
  startProcess,
  startRealCluster,
  startScript,
} from './real-cluster.ts';

const secrets = { ...kinds.Secret, namespace: 'default' };
const versionsOf = (objects) =>
  objects
    .map(({ metadata }) => `${metadata.name}@${metadata.resourceVersion}`)
    .sort()
    .join();

/** Prints the contents of the caches whenever all agree. Only the informers keep it alive. */
const manyInformers = `import { connect, kinds, startInformer } from 'frontdesk/client';
  const client = await connect({ kubeconfig: process.env.CONFIG });
  const versionsOf = ${versionsOf};
  const states = Array(300).fill('');
  for (const index of states.keys())
    startInformer(client, { ...kinds.Secret, namespace: 'default' }, {
      onError() {},
      onEvent(_, informer) {
        states[index] = versionsOf(informer.list());
        if (states.every((state) => state === states[0])) console.log(states[0]);
      },
    });`;

describeWithRealCluster('against kube-apiserver', () => {
  let cluster;
  beforeAll(async () => (cluster = await startRealCluster()), 180_000);
  afterAll(() => cluster.stop());

  it('the caches of 300 informers equal a list after cuts, resets, stalls and a restart', async () => {
    const { client } = cluster;
    const relay = await Relay.open(cluster.kubeconfig);
    const { child, lines } = startScript(manyInformers, { CONFIG: relay.kubeconfig });
    let round = 0;
    async function expectToFollowChanges() {
      if (round > 0) await client.delete({ ...secrets, name: `round-${round}` });
      await client.create({ ...kinds.Secret, metadata: { name: `round-${++round}` } });
      const expected = versionsOf((await client.list(secrets)).items);
      await until(() => lines.at(-1) === expected || child.exitCode !== null, 240_000);
      expect(child.exitCode).toBeNull();
    }
    await expectToFollowChanges();
    // The first four chunks are the handshakes of TLS and HTTP/2.
    const [early, late] = [fc.nat(4), fc.integer({ min: 5, max: 12 })];
    for (const fault of relayFaults) {
      const [moments] = await fc.sample(fc.tuple(early, late), { numRuns: 1 });
      const plans = moments.map((afterChunks) => ({ fault, afterChunks }));
      relay.planFault = () => plans.shift();
      relay.breakAll(fault);
      await expectToFollowChanges();
      expect(plans).toEqual([]);
    }
    await cluster.restart();
    await expectToFollowChanges();
  }, 600_000);

  it('writes, informers and commands succeed under a priority level that returns 429', async () => {
    const apiVersion = 'flowcontrol.apiserver.k8s.io/v1';
    const metadata = { name: 'limited' };
    const limited = { nominalConcurrencyShares: 1, limitResponse: { type: 'Reject' } };
    const all = { verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] };
    const rules = [{ subjects: [{ kind: 'User', user: metadata }], resourceRules: [all] }];
    await cluster.client.create({
      apiVersion,
      kind: 'PriorityLevelConfiguration',
      metadata,
      spec: { type: 'Limited', limited: { ...limited, borrowingLimitPercent: 0 } },
    });
    await cluster.client.create({
      apiVersion,
      kind: 'FlowSchema',
      metadata,
      spec: { priorityLevelConfiguration: metadata, matchingPrecedence: 100, rules },
    });
    await cluster.client.create({
      ...kinds.ClusterRoleBinding,
      metadata,
      roleRef: { kind: 'ClusterRole', name: 'cluster-admin' },
      subjects: [{ kind: 'User', ...metadata }],
    });
    const kubeconfigPath = await cluster.addUser('limited');
    const configMaps = { ...kinds.ConfigMap, namespace: 'default' };
    const createMany = (client, count, options) =>
      Promise.allSettled(
        Array.from({ length: count }, () =>
          client.create({ ...kinds.ConfigMap, metadata: { generateName: 'a' } }, options),
        ),
      ).then((results) => results.flatMap(({ reason }) => reason ?? []));

    const impatient = await connect({ kubeconfigPath, maxRetries: 0 });
    const provoke = () => createMany(impatient, 40, { dryRun: true });
    let rejection;
    await until(async () => (rejection = (await provoke()).find(({ code }) => code === 429)));
    expect(rejection.reason).toBe('TooManyRequests');

    const stop = new AbortController();
    onTestFinished(() => stop.abort());
    const options = { signal: stop.signal, onError() {} };
    const starting = Array.from({ length: 20 }, () =>
      startInformer(impatient, configMaps, options),
    );
    const args = [program, 'create', 'configmap', 'command', '--kubeconfig', kubeconfigPath];
    const command = startProcess(process.execPath, args);
    expect(await createMany(await connect({ kubeconfigPath, maxRetries: 30 }), 20)).toEqual([]);
    expect(await command.exited).toEqual([0, null]);
    const { items } = await cluster.client.list(configMaps);
    expect(items).toHaveLength(21);
    const informers = await Promise.all(starting);
    const expected = versionsOf(items);
    await until(() => informers.every(({ list }) => versionsOf(list()) === expected), 120_000);
  }, 300_000);
});
