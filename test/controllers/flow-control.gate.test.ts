// Tests the controllers that maintain the default APF objects and the Dangling condition.
import type { KubeObject, LocalClient } from '../../cluster/index.ts';
import { getInt, isSet } from '../../apiserver/apimachinery/field-accessors.ts';
import { until, untilGone } from '../support/clients/until-object.ts';
import { start } from '../support/servers/cluster-in-process.ts';
import { DeferredTimerClock } from '../support/clocks/deferred-timer-clock.ts';

const apiVersion = 'flowcontrol.apiserver.k8s.io/v1';
const autoUpdate = 'apf.kubernetes.io/autoupdate-spec';
const level = (name: string) => ({
  apiVersion,
  kind: 'PriorityLevelConfiguration',
  metadata: { name },
});
const schema = (name: string) => ({ apiVersion, kind: 'FlowSchema', metadata: { name } });
const schemaTo = (levelName: string, name: string) => ({
  ...schema(name),
  spec: {
    priorityLevelConfiguration: { name: levelName },
    matchingPrecedence: 5000,
    rules: [
      {
        subjects: [{ kind: 'User', user: { name: 'anna' } }],
        nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/x'] }],
      },
    ],
  },
});
const sharesOf = (object: KubeObject): number =>
  getInt(object, 'spec', 'limited', 'nominalConcurrencyShares');
const setShares = (
  admin: LocalClient,
  name: string,
  shares: number,
  autoUpdateValue: string | null,
) =>
  admin.patch(level(name), {
    metadata: { annotations: { [autoUpdate]: autoUpdateValue } },
    spec: { limited: { nominalConcurrencyShares: shares } },
  });

it('restores default APF objects unless a user has opted them out of auto-update', async () => {
  const clock = new DeferredTimerClock();
  const cluster = await start({ clock });
  const admin = cluster.client();
  await setShares(admin, 'workload-high', 41, 'true');
  await setShares(admin, 'system', 31, 'false');
  // Without the annotation, a changed spec marks the object as user-managed.
  await setShares(admin, 'node-high', 42, null);
  await admin.patch(level('exempt'), { spec: { exempt: { nominalConcurrencyShares: 5 } } });
  // An invalid annotation counts as a missing one.
  const annotate = (object, value) =>
    admin.patch(object, { metadata: { annotations: { [autoUpdate]: value } } });
  await setShares(admin, 'workload-low', 43, 'tt');
  await annotate(level('global-default'), 'ff');
  await annotate(level('leader-election'), 'F');
  await annotate(level('catch-all'), 'false');
  await admin.create(schemaTo('system', 'mine'));
  await admin.delete(schema('catch-all'));
  await admin.delete(schema('service-accounts'));
  // The annotation is added after the status has been written. A deletion that conflicted with that
  // write would be retried only a minute later.
  const obsolete = await admin.create(schemaTo('system', 'of-an-older-server'));
  await until(admin, obsolete, (found) => isSet(found, 'status', 'conditions'));
  await admin.patch(obsolete, { metadata: { annotations: { [autoUpdate]: 'true' } } });
  clock.pass(60_000);
  await until(admin, schema('catch-all'));
  await until(admin, schema('service-accounts'));
  await until(admin, level('workload-high'), (found) => sharesOf(found) === 40);
  await untilGone(admin, schema('of-an-older-server'));
  const mine = await until(
    admin,
    level('node-high'),
    ({ metadata }) => metadata.annotations?.[autoUpdate] === 'false',
  );
  const annotations = {
    'workload-low': 'false',
    'global-default': 'true',
    'leader-election': 'F',
    'catch-all': 'true',
  };
  for (const [name, value] of Object.entries(annotations))
    await until(admin, level(name), ({ metadata }) => metadata.annotations[autoUpdate] === value);
  expect(await admin.get(schema('mine'))).toMatchObject(schemaTo('system', 'mine'));
  expect(sharesOf(mine)).toBe(42);
  expect(sharesOf(await admin.get(level('system')))).toBe(31);
  expect(await admin.get(level('exempt'))).toMatchObject({
    spec: { exempt: { nominalConcurrencyShares: 5 } },
  });
});

it('sets Dangling on a FlowSchema whose priority level does not exist', async () => {
  const cluster = await start();
  const admin = cluster.client();
  const hasDanglingCondition = (status: string, reason: string) => (object: KubeObject) => {
    expect(object['status']).toMatchObject({ conditions: [{ type: 'Dangling', status, reason }] });
    return true;
  };
  await admin.create(schemaTo('mine', 'to-mine'));
  await until(admin, schema('to-mine'), hasDanglingCondition('True', 'NotFound'));
  const { spec } = await admin.get<{ spec: object }>(level('system'));
  await admin.create({ ...level('mine'), spec });
  await until(admin, schema('to-mine'), hasDanglingCondition('False', 'Found'));
  await admin.delete(level('mine'));
  await until(admin, schema('to-mine'), hasDanglingCondition('True', 'NotFound'));
});

it('rejects changes to the spec of mandatory objects', async () => {
  const cluster = await start();
  const admin = cluster.client();
  const change = { spec: { matchingPrecedence: 3 } };
  await expect(admin.patch(schema('exempt'), change)).rejects.toThrow(
    "spec of 'exempt' must equal the fixed value",
  );
  await expect(setShares(admin, 'catch-all', 7, 'false')).rejects.toThrow(
    "spec of 'catch-all' must equal the fixed value",
  );
});
