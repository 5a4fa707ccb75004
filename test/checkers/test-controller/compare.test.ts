import { randomUUID } from 'node:crypto';
import { describe, expect, it } from '@jest/globals';
import { Baseline } from '../../../checkers/test-controller/baseline.js';

const object = (kind, metadata, fields = {}) => ({
  apiVersion: 'v1',
  kind,
  metadata: { namespace: 'default', uid: randomUUID(), ...metadata },
  ...fields,
});

/** An entry is an object, or an object with its history. */
function snapshotOf(entries) {
  const histories = entries.map((entry) => ({
    isTouched: true,
    changes: new Map(),
    ...('kind' in entry ? { latest: entry } : entry),
  }));
  return {
    objects: histories.filter(({ isDeleted }) => !isDeleted).map(({ latest }) => latest),
    histories: new Map(histories.map((history) => [history.latest.metadata.uid, history])),
    statusKinds: new Set(['Widget']),
  };
}

/** `clean` builds the objects of the runs 0 to 2, and `faulty` those of run 3. */
function differences(clean, faulty = clean) {
  const runs = [0, 1, 2].map((run) => [{ snapshot: snapshotOf(clean(run)), requests: [] }]);
  const baseline = new Baseline(runs, []);
  const state = baseline.normalize(snapshotOf(faulty(3)));
  return baseline.compare(0, state).map(({ message }) => message);
}

const widget = (status, metadata = {}) => object('Widget', { name: 'w', ...metadata }, { status });
const pod = (suffix) => object('Pod', { name: `web-${suffix}`, generateName: 'web-' });

describe('the comparison with clean runs', () => {
  it('does not depend on UIDs, generated names, times, addresses, Nodes or list order', () => {
    const build = (run) => {
      const own = pod(`bcdf${run}`);
      const other = run === 3 ? 2 : 1;
      const conditions = [{ type: 'A' }, { type: 'B', at: `2026-01-0${other}T00:00:00Z` }];
      const message = `${own.metadata.name} (${own.metadata.uid}) on node-${other} at 10.0.0.${other}`;
      return [own, widget({ message, conditions: run === 3 ? conditions.reverse() : conditions })];
    };
    expect(differences(build)).toEqual([]);
  });

  it('does not depend on the zone in a copy of the labels of a Pod', () => {
    const build = (run) => {
      const labels = { 'topology.kubernetes.io/zone': run === 3 ? 'zone-b' : 'zone-a' };
      const annotations = { handled: JSON.stringify({ labels }) };
      return [object('Pod', { name: 'runner', labels, annotations })];
    };
    expect(differences(build)).toEqual([]);
  });

  it('lists missing objects before fields', () => {
    const secret = (user) => object('Secret', { name: 's' }, { type: user });
    expect(
      differences(
        () => [secret('a'), widget({})],
        () => [secret('b')],
      ),
    ).toEqual(['Widget default/w: is missing', 'Secret default/s: type is "b", expected "a"']);
  });

  it('reports one annotation and one condition next to masked ones', () => {
    const build = (run, value = 'a') => [
      widget(
        { conditions: [{ type: 'Ready', reason: value, message: `took ${run} ms` }] },
        { annotations: { 'example.com/hash': value, seed: String(run), [`key-${run}`]: 'x' } },
      ),
    ];
    expect(differences(build, (run) => build(run, 'b'))).toEqual([
      'Widget default/w: metadata.annotations["example.com/hash"] is "b", expected "a"',
      'Widget default/w: status.conditions[Ready].reason is "b", expected "a"',
    ]);
  });

  it('groups the names that the controller makes random', () => {
    const secret = (name) => object('Secret', { name });
    const build = (run) => [secret('db-ca'), secret(`db-${run}x`)];
    expect(differences(build)).toEqual([]);
    expect(differences(build, (run) => [secret(`db-${run}x`)])).toEqual([
      'Secret default/db-ca: is missing',
    ]);
  });

  it('keeps the Pods of a StatefulSet apart', () => {
    expect(
      differences(
        () => [pod('0')],
        () => [pod('1')],
      ),
    ).toContain('Pod default/web-0: is missing');
  });

  it('counts surplus objects, except those that outlived their owner only briefly', () => {
    const surplus = (history) => () => [
      pod('bbbbb'),
      { latest: pod('ccccc'), isDeleted: true, ...history },
    ];
    const clean = () => [pod('ddddd')];
    expect(differences(clean, surplus({}))).toEqual([
      'Pod default/web-*: 2 created and 1 deleted, expected 1 and 0',
    ]);
    expect(differences(clean, surplus({ hadDeletedOwner: true }))).toEqual([]);
  });

  it('reports an outdated observedGeneration, but not another generation', () => {
    const at = (generation, observedGeneration) => () => [
      widget({ observedGeneration }, { generation }),
    ];
    expect(differences(at(2, 2), at(3, 3))).toEqual([]);
    expect(differences(at(2, 2), at(2, 1))).toEqual([
      'Widget default/w: status.observedGeneration is <outdated>, expected <current>',
    ]);
  });

  it('reports a missing random value, and shows no value of a Secret', () => {
    const secret = (data) => [object('Secret', { name: 's' }, { data })];
    expect(
      differences(
        (run) => secret({ key: `k${run}`, user: 'a' }),
        () => secret({ user: 'b' }),
      ),
    ).toEqual([
      'Secret default/s: data.key is unset, expected a value (not shown)',
      'Secret default/s: data.user is different, expected a value (not shown)',
    ]);
  });

  it('skips objects and status that only built-in controllers write', () => {
    const build = (run) => [
      object('Deployment', { name: 'web' }, { status: { replicas: Number(run === 3) } }),
      ...(run === 3 ? [{ latest: pod('bbbbb'), isTouched: false }] : []),
    ];
    expect(differences(build)).toEqual([]);
  });
});
