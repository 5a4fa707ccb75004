// Tests managedFields entries for a version that was removed from the CRD: apply fails, and an
// update drops the entries.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { TestRequest } from '../../support/rest-fixture.js';
import { CrdFixture, crd, specOf } from './crd-fixture.js';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
});
afterEach(() => fixture.close());

const schema = specOf({ a: { type: 'string' }, b: { type: 'string' } });
const versions = (...names: string[]): unknown =>
  crd(names.map((name) => ({ name, schema }))).spec['versions'];

const applyRequest = (manager: string, spec: JsonObject, version?: string): TestRequest => ({
  ...fixture.widget('x', spec, version),
  contentType: 'application/apply-patch+yaml',
  query: `fieldManager=${manager}`,
});

it('apply fails until an update has cleared managedFields', async () => {
  const both = ['v1', 'v1beta1'].map((name) => ({ name, schema }));
  await fixture.createCrd(crd(both));
  await fixture.request('patch', applyRequest('old', { a: '1' }, 'v1beta1'));
  await fixture.request('patch', applyRequest('new', { b: '1' }));
  await fixture.patchCrd('widgets.example.com', { versions: versions('v1') });
  const rejection = await fixture.refusal('patch', applyRequest('new', { b: '2' }));
  expect(rejection.message).toBe(
    'request to convert CR to an invalid group/version: example.com/v1beta1',
  );
  const contentType = 'application/merge-patch+json';
  const change = { ...fixture.widget('x'), contentType, body: { spec: { a: '2' } } };
  expect((await fixture.request('patch', change)).object.metadata.managedFields).toBeUndefined();
  const { spec } = (await fixture.request('patch', applyRequest('new', { b: '1' }))).object;
  expect(spec).toEqual({ a: '2', b: '1' });
});

it('a version that is no longer served does not block apply', async () => {
  const both = ['v1', 'v1beta1'].map((name) => ({ name, schema }));
  await fixture.createCrd(crd(both));
  await fixture.request('patch', applyRequest('old', { a: '1' }, 'v1beta1'));
  const hidden = both.map((version) => ({ ...version, served: version.name === 'v1' }));
  await fixture.patchCrd('widgets.example.com', { versions: crd(hidden).spec['versions'] });
  const { metadata } = (await fixture.request('patch', applyRequest('new', { b: '2' }))).object;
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
      name,
      schema: scaled,
      subresources: { scale },
    }));
    await fixture.createCrd(crd(both));
    await fixture.request('patch', applyRequest('old', { a: '1' }, 'v1beta1'));
    await fixture.request('patch', applyRequest('new', { b: '1', n: 1 }));
    await fixture.patchCrd('widgets.example.com', {
      versions: crd(both.slice(0, 1)).spec['versions'],
    });
    const body = { apiVersion: 'autoscaling/v1', kind: 'Scale', spec: { replicas: 3 } };
    const scaleRequest = { ...fixture.widget('x'), subresource: 'scale', contentType };
    await fixture.request('patch', { ...scaleRequest, body, query: `fieldManager=scaler${force}` });
    const { metadata } = (await fixture.request('patch', applyRequest('new', { b: '2' }))).object;
    const owners = metadata.managedFields?.map(({ manager }) => manager);
    expect(owners?.sort()).toEqual(['new', 'scaler']);
  },
);
