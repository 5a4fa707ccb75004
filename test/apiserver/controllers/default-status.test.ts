// A status default in a CRD applies on create and replaces any status that the client sent.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { CrdFixture, crd } from './crd-fixture.js';

const status = {
  type: 'object',
  default: { phase: 'New' },
  properties: { phase: { type: 'string' } },
};

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
  await fixture.createCrd(
    crd([{ schema: { properties: { status } }, subresources: { status: {} } }]),
  );
});
afterEach(() => fixture.close());

it.each(['', 'dryRun=All'])('the create response has the default status (%s)', async (query) => {
  const widget = fixture.widget('a');
  // Safe because the fixture builds an object.
  const body = { ...(widget.body as object), status: { phase: 'Old' } };
  const object = await fixture.create({ ...widget, query, body });
  expect(object['status']).toEqual({ phase: 'New' });
});
