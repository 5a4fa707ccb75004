// Tests the CRD lifecycle (naming, establishing, deletion) at the REST layer, without HTTP.
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { Discovery } from '../../../apiserver/http/endpoints/discovery.ts';
import { conditionOf, CrdFixture, crd, crdResource, isTrue, specOf } from '../crd-fixture.ts';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
});
afterEach(() => fixture.close());

const size = specOf({ size: { type: 'integer', minimum: 1 } });
const widgets = { group: 'example.com', resource: 'widgets' };
const merge = 'application/merge-patch+json';

describe('a CRD', () => {
  it('is established with its accepted names and stored version', async () => {
    await fixture.createCrd(crd([{ schema: size }], { shortNames: ['wd'], categories: ['all'] }));
    const { spec, status } = await fixture.crd('widgets.example.com');
    expect(spec).toMatchObject({ conversion: { strategy: 'None' } });
    expect(status).toMatchObject({
      acceptedNames: {
        plural: 'widgets',
        singular: 'widget',
        shortNames: ['wd'],
        kind: 'Widget',
        listKind: 'WidgetList',
        categories: ['all'],
      },
      storedVersions: ['v1'],
    });
    const object = await fixture.crd('widgets.example.com');
    expect(conditionOf(object, 'NamesAccepted')).toMatchObject({ reason: 'NoConflicts' });
    expect(conditionOf(object, 'Established')).toMatchObject({ reason: 'InitialNamesAccepted' });
  });

  it('is served and listed in discovery as soon as it is established', async () => {
    await fixture.createCrd(crd([{ schema: size }], { shortNames: ['wd'] }));
    const page = new Discovery(fixture.deps.resources, 'here').serve('/apis/example.com/v1', {});
    expect(JSON.parse(Buffer.from(page!.body).toString())).toMatchObject({
      groupVersion: 'example.com/v1',
      resources: [{ name: 'widgets', singularName: 'widget', kind: 'Widget', shortNames: ['wd'] }],
    });
    await fixture.create(fixture.widget('a', { size: 1 }));
    expect((await fixture.list(fixture.widget('a'))).names).toEqual(['a']);
  });

  it('with conflicting names is established once the other CRD is deleted', async () => {
    await fixture.createCrd(crd([{}], { shortNames: ['wd'] }));
    const late = crd([{}], { plural: 'wardens', kind: 'Widget', shortNames: ['wd'] });
    await fixture.create({ ...crdResource, body: late });
    await fixture.until(async () =>
      isFalse(await fixture.crd('wardens.example.com'), 'NamesAccepted'),
    );
    const rejection = await fixture.crd('wardens.example.com');
    expect(conditionOf(rejection, 'NamesAccepted')).toMatchObject({
      reason: 'ListKindConflict',
      message: '"WidgetList" is already in use',
    });
    expect(conditionOf(rejection, 'Established')).toMatchObject({ reason: 'NotAccepted' });
    expect(fixture.deps.resources.find('example.com', 'v1', 'wardens')).toBeUndefined();
    await fixture.request('delete', { ...crdResource, name: 'widgets.example.com' });
    await fixture.until(async () =>
      isTrue(await fixture.crd('wardens.example.com'), 'Established'),
    );
    expect(fixture.deps.resources.find('example.com', 'v1', 'wardens')?.kind).toBe('Widget');
  });

  it('needs a valid conversion webhook caBundle to be established, and must keep it valid', async () => {
    const conversion = (caBundle: string): JsonObject => ({
      strategy: 'Webhook',
      webhook: {
        conversionReviewVersions: ['v1'],
        clientConfig: { url: 'https://127.0.0.1/c', caBundle },
      },
    });
    const name = 'widgets.example.com';
    await fixture.create({
      ...crdResource,
      body: crd([{}], {}, { conversion: conversion('Cg==') }),
    });
    const established = async (): Promise<JsonObject | undefined> =>
      conditionOf(await fixture.crd(name), 'Established');
    await fixture.until(async () => (await established()) !== undefined);
    expect(await established()).toMatchObject({
      status: 'False',
      reason: 'InvalidCABundle',
      message: 'The conversion webhook CABundle is invalid',
    });
    const body = { spec: { conversion: conversion('') } };
    await fixture.request('patch', { ...crdResource, name, contentType: merge, body });
    await fixture.until(async () => isTrue(await fixture.crd(name), 'Established'));
    const bad = { spec: { conversion: conversion('Cg==') } };
    const rejection = await fixture.refusal('patch', {
      ...crdResource,
      name,
      contentType: merge,
      body: bad,
    });
    expect(rejection.message).toContain(
      'spec.conversion.webhookClientConfig.caBundle: Invalid value: "Cg==": unable to load root certificates: unable to parse bytes as PEM block',
    );
  });

  it('is deleted only after its custom resources, which finalizers can delay', async () => {
    await fixture.createCrd(crd([{ schema: size }]));
    const held = fixture.widget('held', { size: 1 });
    await fixture.create({
      ...held,
      body: { ...(held.body as JsonObject), metadata: { name: 'held', finalizers: ['a/b'] } },
    });
    await fixture.create(fixture.widget('free', { size: 1 }));
    const watch = await fixture.watch(widgets);
    const discovery = new Discovery(fixture.deps.resources, 'here');
    const verbs = (): unknown => {
      const page = discovery.serve('/apis/example.com/v1', {});
      const { resources } = JSON.parse(Buffer.from(page!.body).toString()) as {
        resources: { verbs: string[] }[];
      };
      return resources[0]?.verbs;
    };
    expect(verbs()).toContain('create');
    await fixture.request('delete', { ...crdResource, name: 'widgets.example.com' });
    await fixture.until(
      async () => (await fixture.list(fixture.widget('x'))).names.join() === 'held',
    );
    const terminating = await fixture.crd('widgets.example.com');
    expect(terminating.metadata.finalizers).toEqual(['customresourcecleanup.apiextensions.k8s.io']);
    expect(conditionOf(terminating, 'Terminating')).toMatchObject({ status: 'True' });
    expect(verbs()).toEqual(['delete', 'deletecollection', 'get', 'list', 'watch']);
    const late = await fixture.refusal('create', fixture.widget('late', { size: 1 }));
    expect([late.code, late.message]).toEqual([
      403,
      'widgets.example.com "late" is forbidden: create not allowed while custom resource definition is terminating',
    ]);
    const body = { metadata: { finalizers: null } };
    await fixture.request('patch', { ...fixture.widget('held'), contentType: merge, body });
    await fixture.until(async () => (await fixture.list(crdResource)).names.length === 0);
    expect(fixture.deps.resources.find('example.com', 'v1', 'widgets')).toBeUndefined();
    expect(watch.isEnded).toBe(true);
    expect(watch.lines).toEqual([
      'ADDED free',
      'ADDED held',
      'DELETED free',
      'MODIFIED held',
      'DELETED held',
    ]);
  });

  it('can be recreated with a different scope', async () => {
    await fixture.createCrd(crd([{}], {}, { scope: 'Cluster' }));
    await fixture.create({ ...fixture.widget('a') });
    await fixture.request('delete', { ...crdResource, name: 'widgets.example.com' });
    await fixture.until(async () => (await fixture.list(crdResource)).names.length === 0);
    await fixture.createCrd(crd());
    expect((await fixture.list(fixture.widget('a'))).names).toEqual([]);
    expect((await fixture.create(fixture.widget('a'))).metadata.namespace).toBe('default');
  });

  it('is served from storage after a restart', async () => {
    await fixture.createCrd(crd([{ schema: size }]));
    const { resources, types } = fixture.deps;
    resources.remove('example.com', 'widgets');
    types.delete('com.example.v1.Widget');
    const { serveCrds: serveDefinitions } = await import('../../../apiserver/crd/crd-serving.ts');
    await serveDefinitions(fixture.deps, fixture.signal);
    expect((await fixture.create(fixture.widget('a', { size: 1 }))).metadata.uid).toBeDefined();
  });

  it('rejects changes to its scope and kind', async () => {
    await fixture.createCrd(crd());
    const body = { spec: { scope: 'Cluster', names: { kind: 'Other', listKind: 'OtherList' } } };
    const patchRequest = { ...crdResource, name: 'widgets.example.com', body, contentType: merge };
    const { details } = await fixture.refusal('patch', patchRequest);
    expect(details?.causes?.map(({ field }) => field).sort()).toEqual([
      'spec.names.kind',
      'spec.scope',
    ]);
  });
});

const isFalse = (object: JsonObject, type: string): boolean =>
  conditionOf(object, type)?.['status'] === 'False';
