// A status default in a CRD applies on create and replaces any status that the client sent.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { CustomDesk, definition } from './definitions.js';

const status = {
  type: 'object',
  default: { phase: 'New' },
  properties: { phase: { type: 'string' } },
};

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk().open();
  await desk.define(
    definition([{ schema: { properties: { status } }, subresources: { status: {} } }]),
  );
});
afterEach(() => desk.close());

it.each(['', 'dryRun=All'])('the create response has the default status (%s)', async (query) => {
  const widget = desk.widget('a');
  // Safe because the fixture builds an object.
  const body = { ...(widget.body as object), status: { phase: 'Old' } };
  const object = await desk.create({ ...widget, query, body });
  expect(object['status']).toEqual({ phase: 'New' });
});
