// What a Pod has as a whole: its QoS class, and the gaps in its own amounts. Each row is the answer of a real server.
import { describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { createErrors, created, objectOf, strategyOf } from './support.js';

const pods = strategyOf('pods');
const huge = 'hugepages-2Mi';

const asking = (requests: JsonObject, limits: JsonObject = {}): JsonObject => ({
  requests,
  limits,
});
const container = (
  name: string,
  resources: JsonObject = {},
  more: JsonObject = {},
): JsonObject => ({
  ...{ name, image: 'a:1', resources },
  ...more,
});
const sidecar = (name: string, resources: JsonObject): JsonObject =>
  container(name, resources, { restartPolicy: 'Always' });

/** Of containers that ask for this, and a Pod that does for itself. */
function made(containers: JsonObject[], resources?: JsonObject, initContainers: JsonObject[] = []) {
  const spec = { containers, initContainers, ...(resources && { resources }) };
  const pod = objectOf('Pod', 'p', { spec });
  const { spec: filled, status } = created(pods, pod);
  return {
    class: (status as JsonObject)['qosClass'], // as: given at birth
    resources: (filled as JsonObject)['resources'], // as: a pod's
    errors: createErrors(pods, pod),
  };
}

const all = { cpu: '1', memory: '1Gi' };

it('amounts are counted in thousandths', () => {
  expect(made([container('a')], asking({ cpu: '1.0001' })).resources).toMatchObject({
    requests: { cpu: '1001m' },
  });
});

describe('the QoS class of a Pod', () => {
  it.each<[string, string, JsonObject[]]>([
    ['asks for nothing', 'BestEffort', [container('a')]],
    ['asks for 0', 'BestEffort', [container('a', asking({ cpu: '0' }, { memory: '0' }))]],
    ['asks for storage', 'BestEffort', [container('a', asking({ 'ephemeral-storage': '1Gi' }))]],
    ['is limited', 'Guaranteed', [container('a', { limits: all })]],
    ['has the same in other words', 'Guaranteed', [container('a', asking({ cpu: '1000m' }, all))]],
    ['may have more', 'Burstable', [container('a', asking({ cpu: '500m' }, all))]],
    ['is not alone', 'Burstable', [container('a', { limits: all }), container('b')]],
    ['is limited in part', 'Burstable', [container('a', { limits: { cpu: '1' } })]],
  ])('whose container %s is %s', (_what, expected, containers) => {
    expect(made(containers).class).toBe(expected);
  });

  it('counts init containers, too', () => {
    const limited = container('a', { limits: all });
    expect(made([limited], undefined, [container('i')]).class).toBe('Burstable');
    expect(made([container('a')], undefined, [{ ...limited, name: 'i' }]).class).toBe('Burstable');
  });

  it('is that of its own resources, if it has them, be they empty', () => {
    const containers = [container('a', asking({ cpu: '100m' }))];
    expect(made(containers, {})).toEqual({ class: 'BestEffort', resources: {}, errors: [] });
    expect(made(containers, { limits: { ...all } }).class).toBe('Burstable');
    expect(made([container('a')], { limits: { ...all } }).class).toBe('Guaranteed');
  });
});

describe('the resources of a Pod itself', () => {
  it.each<[string, JsonObject[], JsonObject, JsonObject]>([
    [
      'request what its containers do',
      [container('a', asking({ cpu: '100m' })), container('b', asking({ cpu: '100m' }))],
      { limits: { ...all } },
      asking({ cpu: '200m', memory: '1Gi' }, all),
    ],
    [
      'stay as they are without limits',
      [container('a', asking({ cpu: '100m', memory: '64Mi' }))],
      { requests: { cpu: '1' } },
      { requests: { cpu: '1' } },
    ],
    [
      'limit huge pages as its containers do',
      [container('a', asking({ cpu: '1' }, { [huge]: '4Mi' }))],
      { requests: { cpu: '2' } },
      asking({ cpu: '2', [huge]: '4Mi' }, { [huge]: '4Mi' }),
    ],
    [
      'request all huge pages that they limit',
      [container('a', asking({ cpu: '1' }, { [huge]: '4Mi' }))],
      { limits: { [huge]: '8Mi' } },
      asking({ cpu: '1', [huge]: '8Mi' }, { [huge]: '8Mi' }),
    ],
  ])('%s', (_what, containers, resources, expected) => {
    expect(made(containers, resources)).toMatchObject({ resources: expected, errors: [] });
  });

  it('request the most that runs at one time', () => {
    const one = asking({ cpu: '1' });
    const init = [
      sidecar('s', one),
      container('i', asking({ cpu: '5' })),
      sidecar('t', one),
      container('j', asking({ cpu: '2' })),
    ];
    const requested = (...initContainers: JsonObject[]) =>
      made([container('a', one), container('b', one)], { limits: { cpu: '9' } }, initContainers)
        .resources;
    expect(requested(...init)).toMatchObject({ requests: { cpu: '6' } });
    expect(requested(...init.slice(2))).toMatchObject({ requests: { cpu: '3' } });
  });
});
