// Tests the QoS class and the defaults of Pod-level resources. The expected values come from
// kube-apiserver.
import type { JsonObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { createErrors, created, objectOf, strategyOf } from '../../support.ts';

const pods = strategyOf('pods');
const huge = 'hugepages-2Mi';

const requirements = (requests: JsonObject, limits: JsonObject = {}): JsonObject => ({
  requests,
  limits,
});
const container = (
  name: string,
  resources: JsonObject = {},
  more: JsonObject = {},
): JsonObject => ({
  name,
  image: 'a:1',
  resources,
  ...more,
});
const sidecar = (name: string, resources: JsonObject): JsonObject =>
  container(name, resources, { restartPolicy: 'Always' });

/** Creates a Pod with these containers and Pod-level resources, and summarizes the result. */
function createPod(
  containers: JsonObject[],
  resources?: JsonObject,
  initContainers: JsonObject[] = [],
) {
  const spec = { containers, initContainers, ...(resources && { resources }) };
  const pod = objectOf('Pod', 'p', { spec });
  const { spec: filled, status } = created(pods, pod);
  return {
    class: (status as JsonObject)['qosClass'], // Safe because the status is set on create.
    resources: (filled as JsonObject)['resources'], // Safe because a Pod has a spec.
    errors: createErrors(pods, pod),
  };
}

const all = { cpu: '1', memory: '1Gi' };

it('rounds quantities up to milli-units', () => {
  expect(createPod([container('a')], requirements({ cpu: '1.0001' })).resources).toMatchObject({
    requests: { cpu: '1001m' },
  });
});

describe('the QoS class of a Pod', () => {
  it.each<[string, string, JsonObject[]]>([
    ['has no requests', 'BestEffort', [container('a')]],
    ['requests 0', 'BestEffort', [container('a', requirements({ cpu: '0' }, { memory: '0' }))]],
    [
      'requests only storage',
      'BestEffort',
      [container('a', requirements({ 'ephemeral-storage': '1Gi' }))],
    ],
    ['has limits', 'Guaranteed', [container('a', { limits: all })]],
    [
      'has requests equivalent to its limits',
      'Guaranteed',
      [container('a', requirements({ cpu: '1000m' }, all))],
    ],
    [
      'has requests below its limits',
      'Burstable',
      [container('a', requirements({ cpu: '500m' }, all))],
    ],
    [
      'has limits while another has none',
      'Burstable',
      [container('a', { limits: all }), container('b')],
    ],
    ['has only a CPU limit', 'Burstable', [container('a', { limits: { cpu: '1' } })]],
  ])('whose container %s is %s', (_what, expected, containers) => {
    expect(createPod(containers).class).toBe(expected);
  });

  it('counts init containers, too', () => {
    const limited = container('a', { limits: all });
    expect(createPod([limited], undefined, [container('i')]).class).toBe('Burstable');
    expect(createPod([container('a')], undefined, [{ ...limited, name: 'i' }]).class).toBe(
      'Burstable',
    );
  });

  it('comes from Pod-level resources when they are set, even if empty', () => {
    const containers = [container('a', requirements({ cpu: '100m' }))];
    expect(createPod(containers, {})).toEqual({ class: 'BestEffort', resources: {}, errors: [] });
    expect(createPod(containers, { limits: { ...all } }).class).toBe('Burstable');
    expect(createPod([container('a')], { limits: { ...all } }).class).toBe('Guaranteed');
  });
});

describe('Pod-level resources', () => {
  it.each<[string, JsonObject[], JsonObject, JsonObject]>([
    [
      'default requests to the sum of the containers',
      [
        container('a', requirements({ cpu: '100m' })),
        container('b', requirements({ cpu: '100m' })),
      ],
      { limits: { ...all } },
      requirements({ cpu: '200m', memory: '1Gi' }, all),
    ],
    [
      'are not defaulted without limits',
      [container('a', requirements({ cpu: '100m', memory: '64Mi' }))],
      { requests: { cpu: '1' } },
      { requests: { cpu: '1' } },
    ],
    [
      'default huge page limits from the containers',
      [container('a', requirements({ cpu: '1' }, { [huge]: '4Mi' }))],
      { requests: { cpu: '2' } },
      requirements({ cpu: '2', [huge]: '4Mi' }, { [huge]: '4Mi' }),
    ],
    [
      'default huge page requests to the limits',
      [container('a', requirements({ cpu: '1' }, { [huge]: '4Mi' }))],
      { limits: { [huge]: '8Mi' } },
      requirements({ cpu: '1', [huge]: '8Mi' }, { [huge]: '8Mi' }),
    ],
  ])('%s', (_what, containers, resources, expected) => {
    expect(createPod(containers, resources)).toMatchObject({ resources: expected, errors: [] });
  });

  it('default to the peak concurrent requests of the containers', () => {
    const one = requirements({ cpu: '1' });
    const init = [
      sidecar('s', one),
      container('i', requirements({ cpu: '5' })),
      sidecar('t', one),
      container('j', requirements({ cpu: '2' })),
    ];
    const requested = (...initContainers: JsonObject[]) =>
      createPod(
        [container('a', one), container('b', one)],
        { limits: { cpu: '9' } },
        initContainers,
      ).resources;
    expect(requested(...init)).toMatchObject({ requests: { cpu: '6' } });
    expect(requested(...init.slice(2))).toMatchObject({ requests: { cpu: '3' } });
  });
});

it("an init container's request is added to those of all sidecars before it", () => {
  const cpu = (amount: string) => requirements({ cpu: amount });
  const initContainers = [
    sidecar('first', cpu('100m')),
    sidecar('second', cpu('200m')),
    container('setup', cpu('400m')),
  ];
  const { resources } = createPod([container('a')], { limits: { cpu: '1' } }, initContainers);
  expect(resources).toEqual(requirements({ cpu: '700m' }, { cpu: '1' }));
});
