// Tests writes that were in flight when their CRD changed.
import { afterEach, beforeEach, expect, it } from '@jest/globals';
import { distant } from '../../support/distant-store.js';
import { CustomDesk, definition, specOf } from './definitions.js';

let desk: CustomDesk;
beforeEach(async () => {
  desk = await new CustomDesk(undefined, distant).open();
});
afterEach(() => desk.close());

const sizes = specOf({ size: { type: 'integer' } });
const small = specOf({ size: { type: 'integer', maximum: 5 } });
const versionsStoring = (stored: string, schema = sizes) =>
  // Safe because the helper builds named versions.
  (definition([{ schema }, { name: 'v2', schema }]).spec['versions'] as { name: string }[]).map(
    (version) => ({ ...version, storage: version.name === stored }),
  );

const merge = (name: string, size: number) => ({
  ...desk.widget(name),
  contentType: 'application/merge-patch+json',
  body: { spec: { size } },
});

const storedText = async (name: string): Promise<string> => {
  const key = Buffer.from(`/registry/example.com/widgets/default/${name}`);
  const { kvs } = await desk.store.range({ key });
  return Buffer.from(kvs[0]?.value ?? []).toString();
};

it('in-flight writes use the new storage version', async () => {
  await desk.define(definition([{ schema: sizes }, { name: 'v2', schema: sizes }]));
  await desk.create(desk.widget('a', { size: 1 }));
  const { kind, apiVersion, metadata } = await desk.create(desk.widget('d', { size: 1 }));
  const late = [
    desk.call('update', {
      ...desk.widget('d'),
      body: { kind, apiVersion, metadata, spec: { size: 2 } },
    }),
    desk.call('patch', merge('a', 2)),
    desk.call('create', desk.widget('b', { size: 2 })),
    desk.call('patch', {
      ...desk.widget('c', { size: 2 }),
      contentType: 'application/apply-patch+yaml',
      query: 'fieldManager=test',
    }),
  ];
  await desk.redefine('widgets.example.com', { versions: versionsStoring('v2') });
  for (const call of late) await desk.rest.handle(call);
  const texts = await Promise.all(['a', 'b', 'c', 'd'].map(storedText));
  for (const text of texts) expect(text).toContain('"apiVersion":"example.com/v2"');
});

it('in-flight writes are validated against the new schema', async () => {
  await desk.define(definition([{ schema: sizes }, { name: 'v2', schema: sizes }]));
  await desk.create(desk.widget('a', { size: 1 }));
  const late = desk.call('patch', merge('a', 9));
  await desk.redefine('widgets.example.com', { versions: versionsStoring('v1', small) });
  await expect(desk.rest.handle(late)).rejects.toMatchObject({ code: 422 });
});
