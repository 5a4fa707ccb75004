// pods/resize changes cpu and memory in place, and refuses everything else in kube-apiserver's words.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import { checkPodResize } from '../../../apiserver/kinds/core/pod/resize.js';
import type { JsonObject, KubeObject } from '../../../apiserver/apimachinery/kube-object.js';
import { Desk, type Answer, type Ask } from '../../support/rest-fixture.js';

const half = { cpu: '500m', memory: '64Mi' };
const double = { cpu: '1', memory: '128Mi' };
const web = { name: 'web', image: 'nginx:1', resources: { requests: half, limits: double } };
const fixed = { requests: double, limits: double };
const sidecar = { name: 'logs', image: 'logs:1', restartPolicy: 'Always', resources: fixed };

let desk: Desk;
beforeEach(async () => {
  desk = await new Desk().open();
  await make('p', { containers: [web], initContainers: [sidecar] });
});
afterEach(() => desk.close());

const make = (name: string, spec: JsonObject, metadata: object = {}): Promise<unknown> =>
  desk.create({ resource: 'pods', body: { metadata: { name, ...metadata }, spec } });

const resize = (spec: JsonObject, name = 'p', more: object = {}): Ask => ({
  resource: 'pods',
  name,
  subresource: 'resize',
  body: { spec, ...more },
  contentType: 'application/merge-patch+json',
});

const containersOf = ({ object }: Answer): JsonObject[] =>
  (object['spec'] as JsonObject)['containers'] as JsonObject[]; // as: a pod's

describe('a resize', () => {
  it('changes requests and limits, and neither image nor labels', async () => {
    const resources = { requests: { ...half, cpu: '750m' }, limits: double };
    const spec = { containers: [{ ...web, image: 'other:1', resources }] };
    const done = await desk.ask('patch', resize(spec, 'p', { metadata: { labels: { a: 'b' } } }));
    expect(containersOf(done)).toMatchObject([{ image: 'nginx:1', resources }]);
    expect(done.object.metadata.labels).toBeUndefined();
    expect(done.object.metadata.generation).toBe(2);
  });

  it.each<[string, JsonObject, string]>([
    [
      'another QoS class',
      { containers: [{ ...web, resources: fixed }] },
      'spec: Invalid value: "Burstable": Pod QOS Class may not change as a result of resizing',
    ],
    [
      'a limit less',
      { containers: [{ ...web, resources: { requests: half, limits: { cpu: '1' } } }] },
      'spec.containers[0].resources.limits: Forbidden: resource limits cannot be removed',
    ],
    [
      'a request less',
      { containers: [{ ...web, resources: { requests: { cpu: '1' } } }] },
      'spec.containers[0].resources.requests: Forbidden: resource requests cannot be removed',
    ],
    [
      'a container more',
      { containers: [web, { ...web, name: 'new' }] },
      'spec.containers: Forbidden: containers may not be added or removed on resize',
    ],
    [
      'another name',
      { containers: [{ ...web, name: 'new' }] },
      'spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize',
    ],
    [
      'no sidecar',
      { initContainers: [] },
      'spec.initContainers: Forbidden: initContainers may not be added or removed on resize',
    ],
    [
      'storage',
      {
        containers: [
          {
            ...web,
            resources: { requests: half, limits: { ...double, 'ephemeral-storage': '1Gi' } },
          },
        ],
      },
      'spec: Forbidden: only cpu and memory resources are mutable',
    ],
  ])('is refused with %s', async (_what, spec, message) => {
    const refused = await desk.refusal('patch', resize(spec));
    expect([refused.code, refused.message]).toEqual([422, expect.stringContaining(message)]);
  });

  it('is refused for static pods, and where the node cannot do it', async () => {
    const annotations = { 'kubernetes.io/config.mirror': 'x' };
    await make('static', { containers: [web], nodeName: 'n' }, { annotations });
    const containers = [{ ...web, resources: { requests: half, limits: { ...double, cpu: '2' } } }];
    const refused = await desk.refusal('patch', resize({ containers }, 'static'));
    expect(refused.message).toContain('[]: Forbidden: static pods cannot be resized');
    const running = { name: 'web', image: 'nginx:1', imageID: '', ready: true, restartCount: 0 };
    const status = { containerStatuses: [{ ...running, state: { running: {} } }] };
    await desk.ask('patch', { ...resize({}), subresource: 'status', body: { status } });
    const old = await desk.refusal('patch', resize({ containers }));
    expect(old.message).toContain(
      'spec: Forbidden: Pod running on node without support for resize',
    );
  });
});

describe('all that is wrong with a resize', () => {
  const init = (name: string, more: object = {}): JsonObject => ({ ...web, name, ...more });
  const whole = { resources: { requests: half, limits: { cpu: '4', memory: '1Gi' } } };
  const huge = { 'hugepages-2Mi': '2Mi' };
  const stored = { ...double, 'ephemeral-storage': '1Gi' };

  it.each<[string, JsonObject, JsonObject, string[]]>([
    [
      'names each container that is in the place of another, and no more',
      { containers: [web, init('b')], initContainers: [init('i')] },
      { containers: [init('b'), init('web', { resources: fixed })], initContainers: [init('j')] },
      [
        'spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize',
        'spec.containers[1].name: Forbidden: containers may not be renamed or reordered on resize',
        'spec.initContainers[0].name: Forbidden: initContainers may not be renamed or reordered on resize',
      ],
    ],
    [
      'is one thing on Windows',
      { containers: [web], os: { name: 'windows' } },
      { containers: [init('b')] },
      ['[]: Forbidden: windows pods cannot be resized'],
    ],
    [
      'is told of init containers, too',
      { containers: [web], initContainers: [init('i'), sidecar] },
      {
        initContainers: [
          init('i', { resources: { requests: half, limits: stored } }),
          { ...sidecar, resources: { requests: double, limits: { cpu: '1' } } },
        ],
      },
      [
        'spec.initContainers[1].resources.limits: Forbidden: resource limits cannot be removed',
        'spec.initContainers[0]: Forbidden: only cpu and memory resources for init or sidecar containers are mutable',
      ],
    ],
    [
      'is told of the Pod as a whole',
      { containers: [{ name: 'web', image: 'nginx:1' }], ...whole },
      { resources: { requests: { cpu: null, ...huge }, limits: { cpu: null, ...huge } } },
      [
        'spec.resources.requests: Forbidden: pod-level resource requests cannot be removed',
        'spec.resources.limits: Forbidden: pod-level resource limits cannot be removed',
        'spec: Forbidden: only cpu and memory resources are mutable at pod-level',
      ],
    ],
    [
      'is that a whole has no resources any more',
      { containers: [web], ...whole },
      { resources: null },
      ['spec.resources: Forbidden: pod-level resources cannot be removed'],
    ],
  ])('%s', async (_what, before, changes, errors) => {
    await make('q', before);
    const refused = await desk.refusal('patch', resize(changes, 'q'));
    expect(refused.details?.causes?.map(({ field, message }) => `${field}: ${message}`)).toEqual(
      errors,
    );
  });
});

it('keeps an init container from before that would have to start again', () => {
  const resizePolicy = [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }];
  const podWith = (resources: JsonObject): KubeObject => ({
    ...{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' } },
    spec: { containers: [web], initContainers: [{ ...web, name: 'i', resizePolicy, resources }] },
  });
  const errors = checkPodResize(podWith({ requests: half, limits: fixed.limits }), podWith(fixed));
  expect(errors.map(({ message }) => message)).toContain(
    'Forbidden: non-sidecar init containers with a resize policy of RestartContainer cannot be resized',
  );
});
