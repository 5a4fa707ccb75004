// Tests server-side apply of `field: null` to a custom resource. To clear a field, a client omits
// it.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { TestRequest } from '../../support/rest-fixture.js';
import { CrdFixture, crd, specOf } from './crd-fixture.js';

const types: Readonly<Record<string, readonly [JsonObject, JsonObject | string | string[]]>> = {
  text: [{ type: 'string' }, 'a'],
  map: [{ type: 'object', additionalProperties: { type: 'string' } }, { a: 'b' }],
  struct: [{ type: 'object', properties: { a: { type: 'string' } } }, { a: 'b' }],
  set: [{ type: 'array', items: { type: 'string' }, 'x-kubernetes-list-type': 'set' }, ['a', 'b']],
};
const properties = Object.fromEntries(
  Object.entries(types).flatMap(([name, [type]]) => [
    [name, type],
    [`${name}OrNull`, { ...type, nullable: true }],
  ]),
);

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
  await fixture.createCrd(
    crd([{ schema: specOf({ ...properties, filled: { type: 'string', default: 'x' } }) }]),
  );
});
afterEach(() => fixture.close());

const applyRequest = (spec: JsonObject): TestRequest => ({
  ...fixture.widget('a', spec),
  query: 'fieldManager=me',
  contentType: 'application/apply-patch+yaml',
});
const specAfter = async (spec: JsonObject): Promise<unknown> =>
  (await fixture.request('patch', applyRequest(spec))).object['spec'];

describe('applying null', () => {
  for (const [name, [, value]] of Object.entries(types)) {
    it(`to a nullable ${name} stores null`, async () => {
      const field = `${name}OrNull`;
      await fixture.request('patch', applyRequest({ [field]: value }));
      expect(await specAfter({ [field]: null })).toEqual({ [field]: null, filled: 'x' });
    });

    it(`to a non-nullable ${name} is rejected`, async () => {
      await fixture.request('patch', applyRequest({ [name]: value }));
      const rejection = await fixture.refusal('patch', applyRequest({ [name]: null }));
      expect([rejection.code, rejection.message]).toEqual([
        422,
        expect.stringMatching(`spec.${name} in body must be of type \\w+: "null"`),
      ]);
      expect(await specAfter({})).toEqual({ filled: 'x' });
    });
  }

  it('to a field with a default stores the default', async () => {
    await fixture.request('patch', applyRequest({ filled: 'y' }));
    expect(await specAfter({ filled: null })).toEqual({ filled: 'x' });
  });

  it('is not the same as applying an empty map', async () => {
    await fixture.request('patch', applyRequest({ map: { a: 'b' } }));
    expect(await specAfter({ map: {} })).toEqual({ map: {}, filled: 'x' });
  });
});
