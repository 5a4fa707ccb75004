// Tests pods/resize, which changes CPU and memory in place and rejects other changes with the
// messages of kube-apiserver.
import { validatePodResize } from '../../../../apiserver/kinds/core/pod/resize.ts';
import type { JsonObject, KubeObject } from '../../../../apiserver/apimachinery/kube-object.ts';
import {
  RestFixture,
  type TestResponse,
  type TestRequest,
} from '../../../support/servers/rest-fixture.ts';

const half = { cpu: '500m', memory: '64Mi' };
const double = { cpu: '1', memory: '128Mi' };
const web = { name: 'web', image: 'nginx:1', resources: { requests: half, limits: double } };
const fixed = { requests: double, limits: double };
const sidecar = { name: 'logs', image: 'logs:1', restartPolicy: 'Always', resources: fixed };

let fixture: RestFixture;
beforeEach(async () => {
  fixture = await new RestFixture().open();
  await make('p', { containers: [web], initContainers: [sidecar] });
});
afterEach(() => fixture.close());

const make = (name: string, spec: JsonObject, metadata: object = {}): Promise<unknown> =>
  fixture.create({ resource: 'pods', body: { metadata: { name, ...metadata }, spec } });

const resize = (spec: JsonObject, name = 'p', more: object = {}): TestRequest => ({
  resource: 'pods',
  name,
  subresource: 'resize',
  body: { spec, ...more },
  contentType: 'application/merge-patch+json',
});

const containersOf = ({ object }: TestResponse): JsonObject[] =>
  (object['spec'] as JsonObject)['containers'] as JsonObject[]; // Safe because the object is a Pod.

describe('a resize', () => {
  it('changes requests and limits, but not the image or labels', async () => {
    const resources = { requests: { ...half, cpu: '750m' }, limits: double };
    const spec = { containers: [{ ...web, image: 'other:1', resources }] };
    const done = await fixture.request(
      'patch',
      resize(spec, 'p', { metadata: { labels: { a: 'b' } } }),
    );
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
      'a removed limit',
      { containers: [{ ...web, resources: { requests: half, limits: { cpu: '1' } } }] },
      'spec.containers[0].resources.limits: Forbidden: resource limits cannot be removed',
    ],
    [
      'a removed request',
      { containers: [{ ...web, resources: { requests: { cpu: '1' } } }] },
      'spec.containers[0].resources.requests: Forbidden: resource requests cannot be removed',
    ],
    [
      'an added container',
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
  ])('is rejected with %s', async (_what, spec, message) => {
    const error = await fixture.refusal('patch', resize(spec));
    expect([error.code, error.message]).toEqual([422, expect.stringContaining(message)]);
  });

  it('is rejected for static Pods and on nodes without resize support', async () => {
    const annotations = { 'kubernetes.io/config.mirror': 'x' };
    await make('static', { containers: [web], nodeName: 'n' }, { annotations });
    const containers = [{ ...web, resources: { requests: half, limits: { ...double, cpu: '2' } } }];
    const error = await fixture.refusal('patch', resize({ containers }, 'static'));
    expect(error.message).toContain('[]: Forbidden: static pods cannot be resized');
    const running = { name: 'web', image: 'nginx:1', imageID: '', ready: true, restartCount: 0 };
    const status = { containerStatuses: [{ ...running, state: { running: {} } }] };
    await fixture.request('patch', { ...resize({}), subresource: 'status', body: { status } });
    const old = await fixture.refusal('patch', resize({ containers }));
    expect(old.message).toContain(
      'spec: Forbidden: Pod running on node without support for resize',
    );
  });
});

describe('resize validation', () => {
  const init = (name: string, more: object = {}): JsonObject => ({ ...web, name, ...more });
  const podLevel = { resources: { requests: half, limits: { cpu: '4', memory: '1Gi' } } };
  const huge = { 'hugepages-2Mi': '2Mi' };
  const stored = { ...double, 'ephemeral-storage': '1Gi' };

  it.each<[string, JsonObject, JsonObject, string[]]>([
    [
      'reports only the name of each renamed or reordered container',
      { containers: [web, init('b')], initContainers: [init('i')] },
      { containers: [init('b'), init('web', { resources: fixed })], initContainers: [init('j')] },
      [
        'spec.containers[0].name: Forbidden: containers may not be renamed or reordered on resize',
        'spec.containers[1].name: Forbidden: containers may not be renamed or reordered on resize',
        'spec.initContainers[0].name: Forbidden: initContainers may not be renamed or reordered on resize',
      ],
    ],
    [
      'reports a single error for a Windows Pod',
      { containers: [web], os: { name: 'windows' } },
      { containers: [init('b')] },
      ['[]: Forbidden: windows pods cannot be resized'],
    ],
    [
      'reports errors in init containers',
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
      'reports errors in pod-level resources',
      { containers: [{ name: 'web', image: 'nginx:1' }], ...podLevel },
      { resources: { requests: { cpu: null, ...huge }, limits: { cpu: null, ...huge } } },
      [
        'spec.resources.requests: Forbidden: pod-level resource requests cannot be removed',
        'spec.resources.limits: Forbidden: pod-level resource limits cannot be removed',
        'spec: Forbidden: only cpu and memory resources are mutable at pod-level',
      ],
    ],
    [
      'rejects removing pod-level resources',
      { containers: [web], ...podLevel },
      { resources: null },
      ['spec.resources: Forbidden: pod-level resources cannot be removed'],
    ],
  ])('%s', async (_what, before, changes, errors) => {
    await make('q', before);
    const error = await fixture.refusal('patch', resize(changes, 'q'));
    expect(error.details?.causes?.map(({ field, message }) => `${field}: ${message}`)).toEqual(
      errors,
    );
  });
});

it('rejects resizing a stored init container whose resize policy is RestartContainer', () => {
  const resizePolicy = [{ resourceName: 'cpu', restartPolicy: 'RestartContainer' }];
  const podWith = (resources: JsonObject): KubeObject => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'p' },
    spec: { containers: [web], initContainers: [{ ...web, name: 'i', resizePolicy, resources }] },
  });
  const errors = validatePodResize(
    podWith({ requests: half, limits: fixed.limits }),
    podWith(fixed),
  );
  expect(errors.map(({ message }) => message)).toContain(
    'Forbidden: non-sidecar init containers with a resize policy of RestartContainer cannot be resized',
  );
});
