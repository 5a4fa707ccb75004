// Tests writes that were in flight when their CRD changed.
import { withStoreLatency } from '../../support/stores/store-latency.ts';
import { CrdFixture, crd, specOf } from '../crd-fixture.ts';

let fixture: CrdFixture;
beforeEach(async () => {
  fixture = await new CrdFixture(undefined, withStoreLatency).open();
});
afterEach(() => fixture.close());

const sizes = specOf({ size: { type: 'integer' } });
const small = specOf({ size: { type: 'integer', maximum: 5 } });
const versionsStoring = (stored: string, schema = sizes) =>
  // Safe because the helper builds named versions.
  (crd([{ schema }, { name: 'v2', schema }]).spec['versions'] as { name: string }[]).map(
    (version) => ({ ...version, storage: version.name === stored }),
  );

const merge = (name: string, size: number) => ({
  ...fixture.widget(name),
  contentType: 'application/merge-patch+json',
  body: { spec: { size } },
});

const storedText = async (name: string): Promise<string> => {
  const key = Buffer.from(`/registry/example.com/widgets/default/${name}`);
  const { kvs } = await fixture.store.range({ key });
  return Buffer.from(kvs[0]?.value ?? []).toString();
};

it('in-flight writes use the new storage version', async () => {
  await fixture.createCrd(crd([{ schema: sizes }, { name: 'v2', schema: sizes }]));
  await fixture.create(fixture.widget('a', { size: 1 }));
  const { kind, apiVersion, metadata } = await fixture.create(fixture.widget('d', { size: 1 }));
  const late = [
    fixture.call('update', {
      ...fixture.widget('d'),
      body: { kind, apiVersion, metadata, spec: { size: 2 } },
    }),
    fixture.call('patch', merge('a', 2)),
    fixture.call('create', fixture.widget('b', { size: 2 })),
    fixture.call('patch', {
      ...fixture.widget('c', { size: 2 }),
      contentType: 'application/apply-patch+yaml',
      query: 'fieldManager=test',
    }),
  ];
  await fixture.patchCrd('widgets.example.com', { versions: versionsStoring('v2') });
  for (const request of late) await fixture.handler.handle(request);
  const texts = await Promise.all(['a', 'b', 'c', 'd'].map(storedText));
  for (const text of texts) expect(text).toContain('"apiVersion":"example.com/v2"');
});

it('in-flight writes are validated against the new schema', async () => {
  await fixture.createCrd(crd([{ schema: sizes }, { name: 'v2', schema: sizes }]));
  await fixture.create(fixture.widget('a', { size: 1 }));
  const late = fixture.call('patch', merge('a', 9));
  await fixture.patchCrd('widgets.example.com', { versions: versionsStoring('v1', small) });
  await expect(fixture.handler.handle(late)).rejects.toMatchObject({ code: 422 });
});
