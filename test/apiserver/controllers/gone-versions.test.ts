// Tests managedFields entries for a version that was removed from the CRD: apply fails, and an
// update drops the entries.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Ask } from '../../support/rest-fixture.js';
import { CustomDesk, definition, specOf } from './definitions.js';

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
});
afterEach(() => desk.close());

const schema = specOf({ a: { type: 'string' }, b: { type: 'string' } });
const versions = (...names: string[]): unknown =>
  definition(names.map((name) => ({ name, schema }))).spec['versions'];

const applied = (manager: string, spec: JsonObject, version?: string): Ask => ({
  ...desk.widget('x', spec, version),
  contentType: 'application/apply-patch+yaml',
  query: `fieldManager=${manager}`,
});

it('apply fails until an update has cleared managedFields', async () => {
  const both = ['v1', 'v1beta1'].map((name) => ({ name, schema }));
  await desk.define(definition(both));
  await desk.ask('patch', applied('old', { a: '1' }, 'v1beta1'));
  await desk.ask('patch', applied('new', { b: '1' }));
  await desk.redefine('widgets.example.com', { versions: versions('v1') });
  const refusal = await desk.refusal('patch', applied('new', { b: '2' }));
  expect(refusal.message).toBe(
    'request to convert CR to an invalid group/version: example.com/v1beta1',
  );
  const contentType = 'application/merge-patch+json';
  const change = { ...desk.widget('x'), contentType, body: { spec: { a: '2' } } };
  expect((await desk.ask('patch', change)).object.metadata.managedFields).toBeUndefined();
  const { spec } = (await desk.ask('patch', applied('new', { b: '1' }))).object;
  expect(spec).toEqual({ a: '2', b: '1' });
});

it('a version that is no longer served does not block apply', async () => {
  const both = ['v1', 'v1beta1'].map((name) => ({ name, schema }));
  await desk.define(definition(both));
  await desk.ask('patch', applied('old', { a: '1' }, 'v1beta1'));
  const hidden = both.map((version) => ({ ...version, served: version.name === 'v1' }));
  await desk.redefine('widgets.example.com', { versions: definition(hidden).spec['versions'] });
  const { metadata } = (await desk.ask('patch', applied('new', { b: '2' }))).object;
  expect(metadata.managedFields?.map(({ manager }) => manager)).toEqual(['new', 'old']);
});

it.each([
  ['a patch', 'application/merge-patch+json', ''],
  ['an apply', 'application/apply-patch+yaml', '&force=true'],
])(
  '%s of the scale subresource drops only the entries of the removed version',
  async (_what, contentType, force) => {
    const scale = { specReplicasPath: '.spec.n', statusReplicasPath: '.status.n' };
    const scaled = specOf({ a: { type: 'string' }, b: { type: 'string' }, n: { type: 'integer' } });
    const both = ['v1', 'v1beta1'].map((name) => ({
      ...{ name, schema: scaled, subresources: { scale } },
    }));
    await desk.define(definition(both));
    await desk.ask('patch', applied('old', { a: '1' }, 'v1beta1'));
    await desk.ask('patch', applied('new', { b: '1', n: 1 }));
    await desk.redefine('widgets.example.com', {
      versions: definition(both.slice(0, 1)).spec['versions'],
    });
    const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 3 } };
    const ask = { ...desk.widget('x'), subresource: 'scale', contentType };
    await desk.ask('patch', { ...ask, body, query: `fieldManager=scaler${force}` });
    const { metadata } = (await desk.ask('patch', applied('new', { b: '2' }))).object;
    const owners = metadata.managedFields?.map(({ manager }) => manager);
    expect(owners?.sort()).toEqual(['new', 'scaler']);
  },
);
