// Tests the bytes of values that a release before 0.9.0 has stored.
import { transcodeObject } from '../../../apiserver/schema/protobuf/transcode.ts';
import { crd, CrdFixture } from '../../controllers/crd-fixture.ts';

let fixture;
beforeEach(async () => {
  fixture = await new CrdFixture().open();
});
afterEach(() => fixture.close());

async function store(path, kind, apiVersion, members) {
  const metadata = { name: 'a', namespace: 'default', uid: 'u', generation: 1 };
  const key = Buffer.from(`/registry/${path}/default/a`);
  const value = Buffer.from(JSON.stringify({ kind, apiVersion, metadata, ...members }));
  await fixture.store.txn({ compare: [], success: [{ type: 'put', key, value }], failure: [] });
}

const textOf = async (verb, request) =>
  Buffer.from((await fixture.handle(verb, request)).entry.bytes).toString();

it("serves an old ControllerRevision's data with Go's escapes, in JSON and protobuf", async () => {
  const data = { b: 'a && b', a: { 9: '', 10: '' } };
  await store('controllerrevisions', 'ControllerRevision', 'apps/v1', { data, revision: 1 });
  const text = await textOf('get', { group: 'apps', resource: 'controllerrevisions', name: 'a' });
  const expected = '{"b":"a \\u0026\\u0026 b","a":{"10":"","9":""}}';
  expect(text).toContain(expected);
  expect(Buffer.from(transcodeObject(Buffer.from(text)).message).toString()).toContain(expected);
});

describe.each(['v1', 'v2'])(
  'an old custom resource that is stored as v1 and used as %s',
  (version) => {
    const oldSpec = '"spec":{"size":1,"command":"a && b"}';
    const target = () => fixture.widget('a', {}, version);
    const patch = (body) =>
      textOf('patch', { ...target(), body, contentType: 'application/merge-patch+json' });

    beforeEach(async () => {
      const schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
      await fixture.createCrd(crd([{ schema }, { name: 'v2', schema }]));
      await store('example.com/widgets', 'Widget', 'example.com/v1', JSON.parse(`{${oldSpec}}`));
    });

    it('is not written by an update that changes nothing', async () => {
      const body = await fixture.get(target());
      expect(body.spec).toEqual({ command: 'a && b', size: 1 });
      const updated = JSON.parse(await textOf('update', { ...target(), body }));
      expect(updated.metadata.resourceVersion).toBe(body.metadata.resourceVersion);
    });

    it('keeps its generation when a label changes', async () => {
      const text = await patch({ metadata: { labels: { a: 'b' } } });
      expect(JSON.parse(text).metadata.generation).toBe(1);
      expect(text).toContain('"spec":{"command":"a \\u0026\\u0026 b","size":1}');
    });

    it("gets Go's bytes when its spec changes", async () => {
      expect(await patch({ spec: { size: 2 } })).toContain(
        '"spec":{"command":"a \\u0026\\u0026 b","size":2}',
      );
    });
  },
);
