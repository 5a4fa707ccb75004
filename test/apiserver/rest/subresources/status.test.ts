// Tests the validation of status updates.
import { Release } from '../../../../apiserver/releases/release.ts';
import { resetAllExcept, resetMetadata } from '../../../../apiserver/rest/subresources/status.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';

const empty = {
  poddisruptionbudgets: ['policy', { spec: { minAvailable: 1 } }],
  flowschemas: ['flowcontrol.apiserver.k8s.io', flowSchema()],
  persistentvolumeclaims: ['', claim()],
} as const;

function flowSchema(): object {
  return { spec: { priorityLevelConfiguration: { name: 'x' } } };
}

function claim(): object {
  const resources = { requests: { storage: '1Gi' } };
  return { spec: { accessModes: ['ReadWriteOnce'], resources } };
}

describe('a status', () => {
  let fixture: RestFixture;
  beforeEach(async () => {
    fixture = await new RestFixture().open();
  });
  afterEach(() => fixture.close());

  it('of a FlowSchema cannot change its metadata', async () => {
    const [group, object] = empty.flowschemas;
    const target = { group, resource: 'flowschemas' };
    const created = await fixture.create({
      ...target,
      body: { ...object, metadata: { name: 'a' } },
    });
    const metadata = { ...created.metadata, labels: { a: 'b' }, generateName: 'b' };
    await fixture.request('update', {
      ...target,
      name: 'a',
      subresource: 'status',
      body: { ...created, metadata },
    });
    const { labels, generateName } = (await fixture.get({ ...target, name: 'a' })).metadata;
    expect([labels, generateName]).toEqual([undefined, undefined]);
  });

  const statusUpdateError = async (
    resource: keyof typeof empty,
    status: object,
  ): Promise<string> => {
    const [group, object] = empty[resource];
    const created = await fixture.create({
      group,
      resource,
      body: { ...object, metadata: { name: 'a' } },
    });
    const call = { group, resource, name: 'a', subresource: 'status' };
    const error = await fixture.refusal('update', { ...call, body: { ...created, status } });
    return `${error.code} ${error.message}`;
  };

  it('is rejected if a condition lacks required fields', async () => {
    const conditions = [{ type: 'A', status: 'True' }];
    expect(await statusUpdateError('poddisruptionbudgets', { conditions })).toBe(
      '422 PodDisruptionBudget.policy "a" is invalid: [status.conditions[0].lastTransitionTime: Required value, status.conditions[0].reason: Required value]',
    );
  });

  it('is rejected if a condition has no type', async () => {
    expect(await statusUpdateError('flowschemas', { conditions: [{ status: 'True' }] })).toBe(
      '422 FlowSchema.flowcontrol.apiserver.k8s.io "a" is invalid: status.conditions[0].type: Required value',
    );
  });

  it('of a PVC is rejected with an unknown resize state', async () => {
    const allocatedResourceStatuses = { storage: 'Growing' };
    expect(
      await statusUpdateError('persistentvolumeclaims', { allocatedResourceStatuses }),
    ).toContain(
      'status.allocatedResourceStatuses: Unsupported value: "storage": supported values: "ControllerResizeInProgress"',
    );
  });

  it('of a PVC is rejected with an unknown allocated resource', async () => {
    expect(
      await statusUpdateError('persistentvolumeclaims', { allocatedResources: { cpu: '1' } }),
    ).toContain('status.allocatedResources: Unsupported value: "cpu": supported values: "storage"');
  });

  it('applied with a full object takes ownership of status fields only', async () => {
    const container = { name: 'c', image: 'i:1' };
    await fixture.create({
      resource: 'pods',
      body: { metadata: { name: 'a' }, spec: { containers: [container] } },
    });
    const spec = { containers: [{ ...container, image: 'i:2' }] };
    const { object } = await fixture.request('patch', {
      resource: 'pods',
      name: 'a',
      subresource: 'status',
      query: 'fieldManager=kubelet',
      body: { apiVersion: 'v1', kind: 'Pod', spec, status: { message: 'm' } },
      contentType: 'application/apply-patch+yaml',
    });
    const theirs = object.metadata.managedFields?.find(({ manager }) => manager === 'kubelet');
    expect(theirs?.fieldsV1).toEqual({ 'f:status': { 'f:message': {} } });
    expect(object).toHaveProperty('spec.containers.0.image', 'i:1');
  });

  it.each([
    [34, { 'f:metadata': { 'f:labels': { 'f:app': {} } } }],
    [36, undefined],
  ])('applied to a ResourceClaim of 1.%i keeps the labels, and owns %j', async (minor, owned) => {
    await fixture.close();
    fixture = await new RestFixture(undefined, undefined, {
      release: new Release({ minor }),
    }).open();
    const claims = { group: 'resource.k8s.io', resource: 'resourceclaims' };
    await fixture.create({ ...claims, body: { metadata: { name: 'a' }, spec: {} } });
    const metadata = { labels: { app: 'web' } };
    const { object } = await fixture.request('patch', {
      ...claims,
      name: 'a',
      subresource: 'status',
      query: 'fieldManager=driver',
      body: { apiVersion: 'resource.k8s.io/v1', kind: 'ResourceClaim', metadata },
      contentType: 'application/apply-patch+yaml',
    });
    const theirs = object.metadata.managedFields?.find(({ manager }) => manager === 'driver');
    expect(theirs?.fieldsV1).toEqual(owned);
    expect(object.metadata.labels).toBeUndefined();
  });
});

it('resetAllExcept and resetMetadata undo additions, changes and removals', () => {
  const old = {
    metadata: { name: 'a', resourceVersion: '1', managedFields: [] },
    changed: 1,
    removed: 1,
    unset: undefined,
  };
  const next = { metadata: { name: 'b', uid: 'b', labels: {} }, changed: 2, added: 2, status: 2 };
  resetAllExcept(next, old, ['status']);
  resetMetadata(next, old, ['labels']);
  expect(next).toStrictEqual({
    metadata: { name: 'a', labels: {} },
    changed: 1,
    removed: 1,
    status: 2,
  });
});
