// Tests the CRD lifecycle (naming, establishing, deletion) at the REST layer, without HTTP.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { Discovery } from '../../../apiserver/http/endpoints/discovery.js';
import { conditionOf, CustomDesk, definition, definitions, isTrue, specOf } from './definitions.js';

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
});
afterEach(() => desk.close());

const size = specOf({ size: { type: 'integer', minimum: 1 } });
const widgets = { group: 'example.com', resource: 'widgets' };
const merge = 'application/merge-patch+json';

describe('a CRD', () => {
  it('is established with its accepted names and stored version', async () => {
    await desk.define(definition([{ schema: size }], { shortNames: ['wd'], categories: ['all'] }));
    const { spec, status } = await desk.definition('widgets.example.com');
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
    const object = await desk.definition('widgets.example.com');
    expect(conditionOf(object, 'NamesAccepted')).toMatchObject({ reason: 'NoConflicts' });
    expect(conditionOf(object, 'Established')).toMatchObject({ reason: 'InitialNamesAccepted' });
  });

  it('is served and listed in discovery as soon as it is established', async () => {
    await desk.define(definition([{ schema: size }], { shortNames: ['wd'] }));
    const page = new Discovery(desk.deps.catalog, 'here').answer('/apis/example.com/v1', {});
    expect(JSON.parse(Buffer.from(page!.body).toString())).toMatchObject({
      groupVersion: 'example.com/v1',
      resources: [{ name: 'widgets', singularName: 'widget', kind: 'Widget', shortNames: ['wd'] }],
    });
    await desk.create(desk.widget('a', { size: 1 }));
    expect((await desk.list(desk.widget('a'))).names).toEqual(['a']);
  });

  it('with conflicting names is established once the other CRD is deleted', async () => {
    await desk.define(definition([{}], { shortNames: ['wd'] }));
    const late = definition([{}], { plural: 'wardens', kind: 'Widget', shortNames: ['wd'] });
    await desk.create({ ...definitions, body: late });
    await desk.until(async () =>
      isFalse(await desk.definition('wardens.example.com'), 'NamesAccepted'),
    );
    const refused = await desk.definition('wardens.example.com');
    expect(conditionOf(refused, 'NamesAccepted')).toMatchObject({
      reason: 'ListKindConflict',
      message: '"WidgetList" is already in use',
    });
    expect(conditionOf(refused, 'Established')).toMatchObject({ reason: 'NotAccepted' });
    expect(desk.deps.catalog.find('example.com', 'v1', 'wardens')).toBeUndefined();
    await desk.ask('delete', { ...definitions, name: 'widgets.example.com' });
    await desk.until(async () =>
      isTrue(await desk.definition('wardens.example.com'), 'Established'),
    );
    expect(desk.deps.catalog.find('example.com', 'v1', 'wardens')?.kind).toBe('Widget');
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
    await desk.create({
      ...definitions,
      body: definition([{}], {}, { conversion: conversion('Cg==') }),
    });
    const established = async (): Promise<JsonObject | undefined> =>
      conditionOf(await desk.definition(name), 'Established');
    await desk.until(async () => (await established()) !== undefined);
    expect(await established()).toMatchObject({
      status: 'False',
      reason: 'InvalidCABundle',
      message: 'The conversion webhook CABundle is invalid',
    });
    const body = { spec: { conversion: conversion('') } };
    await desk.ask('patch', { ...definitions, name, contentType: merge, body });
    await desk.until(async () => isTrue(await desk.definition(name), 'Established'));
    const bad = { spec: { conversion: conversion('Cg==') } };
    const refused = await desk.refusal('patch', {
      ...definitions,
      name,
      contentType: merge,
      body: bad,
    });
    expect(refused.message).toContain(
      'spec.conversion.webhookClientConfig.caBundle: Invalid value: "Cg==": unable to load root certificates: unable to parse bytes as PEM block',
    );
  });

  it('is deleted only after its custom resources, which finalizers can delay', async () => {
    await desk.define(definition([{ schema: size }]));
    const held = desk.widget('held', { size: 1 });
    await desk.create({
      ...held,
      body: { ...(held.body as JsonObject), metadata: { name: 'held', finalizers: ['a/b'] } },
    });
    await desk.create(desk.widget('free', { size: 1 }));
    const watch = await desk.watch(widgets);
    const discovery = new Discovery(desk.deps.catalog, 'here');
    const verbs = (): unknown => {
      const page = discovery.answer('/apis/example.com/v1', {});
      const { resources } = JSON.parse(Buffer.from(page!.body).toString()) as {
        resources: { verbs: string[] }[];
      };
      return resources[0]?.verbs;
    };
    expect(verbs()).toContain('create');
    await desk.ask('delete', { ...definitions, name: 'widgets.example.com' });
    await desk.until(async () => (await desk.list(desk.widget('x'))).names.join() === 'held');
    const going = await desk.definition('widgets.example.com');
    expect(going.metadata.finalizers).toEqual(['customresourcecleanup.apiextensions.k8s.io']);
    expect(conditionOf(going, 'Terminating')).toMatchObject({ status: 'True' });
    expect(verbs()).toEqual(['delete', 'deletecollection', 'get', 'list', 'watch']);
    const late = await desk.refusal('create', desk.widget('late', { size: 1 }));
    expect([late.code, late.message]).toEqual([
      403,
      'widgets.example.com "late" is forbidden: create not allowed while custom resource definition is terminating',
    ]);
    const body = { metadata: { finalizers: null } };
    await desk.ask('patch', { ...desk.widget('held'), contentType: merge, body });
    await desk.until(async () => (await desk.list(definitions)).names.length === 0);
    expect(desk.deps.catalog.find('example.com', 'v1', 'widgets')).toBeUndefined();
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
    await desk.define(definition([{}], {}, { scope: 'Cluster' }));
    await desk.create({ ...desk.widget('a') });
    await desk.ask('delete', { ...definitions, name: 'widgets.example.com' });
    await desk.until(async () => (await desk.list(definitions)).names.length === 0);
    await desk.define(definition());
    expect((await desk.list(desk.widget('a'))).names).toEqual([]);
    expect((await desk.create(desk.widget('a'))).metadata.namespace).toBe('default');
  });

  it('is served from storage after a restart', async () => {
    await desk.define(definition([{ schema: size }]));
    const { catalog, types } = desk.deps;
    catalog.remove('example.com', 'widgets');
    types.delete('com.example.v1.Widget');
    const { serveDefinitions } = await import('../../../apiserver/controllers/crd/crd-serving.js');
    await serveDefinitions(desk.deps, desk.signal);
    expect((await desk.create(desk.widget('a', { size: 1 }))).metadata.uid).toBeDefined();
  });

  it('rejects changes to its scope and kind', async () => {
    await desk.define(definition());
    const body = { spec: { scope: 'Cluster', names: { kind: 'Other', listKind: 'OtherList' } } };
    const asked = { ...definitions, name: 'widgets.example.com', body, contentType: merge };
    const { details } = await desk.refusal('patch', asked);
    expect(details?.causes?.map(({ field }) => field).sort()).toEqual([
      'spec.names.kind',
      'spec.scope',
    ]);
  });
});

const isFalse = (object: JsonObject, type: string): boolean =>
  conditionOf(object, type)?.['status'] === 'False';
