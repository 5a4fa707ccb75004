// Tests server-side apply of `field: null` to a custom resource. To clear a field, a client omits
// it.
import { afterEach, beforeEach, describe, expect, it } from '@jest/globals';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Ask } from '../../support/rest-fixture.js';
import { CustomDesk, definition, specOf } from './definitions.js';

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

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
  await desk.define(
    definition([{ schema: specOf({ ...properties, filled: { type: 'string', default: 'x' } }) }]),
  );
});
afterEach(() => desk.close());

const applied = (spec: JsonObject): Ask => ({
  ...desk.widget('a', spec),
  query: 'fieldManager=me',
  contentType: 'application/apply-patch+yaml',
});
const specAfter = async (spec: JsonObject): Promise<unknown> =>
  (await desk.ask('patch', applied(spec))).object['spec'];

describe('applying null', () => {
  for (const [name, [, value]] of Object.entries(types)) {
    it(`to a nullable ${name} stores null`, async () => {
      const field = `${name}OrNull`;
      await desk.ask('patch', applied({ [field]: value }));
      expect(await specAfter({ [field]: null })).toEqual({ [field]: null, filled: 'x' });
    });

    it(`to a non-nullable ${name} is rejected`, async () => {
      await desk.ask('patch', applied({ [name]: value }));
      const refused = await desk.refusal('patch', applied({ [name]: null }));
      expect([refused.code, refused.message]).toEqual([
        422,
        expect.stringMatching(`spec.${name} in body must be of type \\w+: "null"`),
      ]);
      expect(await specAfter({})).toEqual({ filled: 'x' });
    });
  }

  it('to a field with a default stores the default', async () => {
    await desk.ask('patch', applied({ filled: 'y' }));
    expect(await specAfter({ filled: null })).toEqual({ filled: 'x' });
  });

  it('is not the same as applying an empty map', async () => {
    await desk.ask('patch', applied({ map: { a: 'b' } }));
    expect(await specAfter({ map: {} })).toEqual({ map: {}, filled: 'x' });
  });
});
