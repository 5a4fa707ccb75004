// The OpenAPI v2 document, which kubectl and older clients read.
import { gunzipSync } from 'node:zlib';
import { read, schemaName, type Tree, v2, withWidget } from '../openapi-documents.ts';

describe('OpenAPI v2', () => {
  it('has the phrases that clients look for', async () => {
    const text = Buffer.from((await v2().answer({})).body).toString();
    for (const phrase of [
      'list of returned',
      'List of services',
      'Watch for changes to the described resources',
    ])
      expect(text).toContain(phrase);
  });

  it('describes operations and merge keys', async () => {
    const document = await read(v2().answer({}));
    const patch =
      document['paths']!['/apis/apps/v1/namespaces/{namespace}/deployments/{name}']!['patch'];
    expect(patch).toMatchObject({
      'x-kubernetes-action': 'patch',
      'x-kubernetes-group-version-kind': { group: 'apps', version: 'v1', kind: 'Deployment' },
    });
    expect(
      document['definitions']!['io.k8s.api.core.v1.PodSpec']!['properties']!['containers'],
    ).toMatchObject({ 'x-kubernetes-patch-merge-key': 'name' });
  });

  it('documents which kinds return the deleted object', async () => {
    const { paths } = await read(v2().answer({}));
    const deleteResponseSchema = (path: string): Tree =>
      paths![path]!['delete']!['responses']!['200']!['schema']!;
    expect(deleteResponseSchema('/apis/storage.k8s.io/v1/storageclasses/{name}')['$ref']).toMatch(
      /StorageClass$/,
    );
    expect(deleteResponseSchema('/apis/node.k8s.io/v1/runtimeclasses/{name}')['$ref']).toMatch(
      /\.Status$/,
    );
  });

  it('converts a custom resource schema to OpenAPI v2', async () => {
    const { rows, known } = withWidget();
    const widget = (await read(v2(rows, known).answer({})))['definitions']![schemaName]![
      'properties'
    ]!;
    // OpenAPI v2 cannot express a union of types.
    expect(widget['spec']!['properties']!['size']).toEqual({ 'x-kubernetes-int-or-string': true });
    expect(widget['open']).not.toHaveProperty('properties');
    // Nullable fields are not required in v2, and defaults are omitted.
    expect(widget['spec']).toMatchObject({ required: ['name'], properties: { name: {} } });
    expect(widget['spec']!['properties']!['name']).toEqual({ type: 'string' });
  });

  it('omits the properties of a custom kind that preserves unknown fields', async () => {
    const { rows, known } = withWidget({ 'x-kubernetes-preserve-unknown-fields': true });
    expect((await read(v2(rows, known).answer({})))['definitions']![schemaName]).toEqual({
      type: 'object',
      'x-kubernetes-group-version-kind': [{ group: 'example.com', version: 'v1', kind: 'Widget' }],
      'x-kubernetes-selectable-fields': [{ fieldPath: 'spec.name' }],
    });
  });

  it('serves protobuf on request', async () => {
    const documents = v2();
    const reply = await documents.answer({
      accept: 'application/com.github.proto-openapi.spec.v2@v1.0+protobuf',
    });
    expect(reply.contentType).toBe('application/com.github.proto-openapi.spec.v2.v1.0+protobuf');
    // Clients compare the text of an extension with gnostic's.
    const { rows, known } = withWidget();
    const custom = await v2(rows, known).answer({ accept: reply.contentType });
    const selectable = 'x-kubernetes-selectable-fields\x12\x19\x12\x17- fieldPath: spec.name\n';
    expect(Buffer.from(custom.body).includes(selectable, 0, 'latin1')).toBe(true);
    // Document.swagger (field 1, length-delimited) comes first.
    expect(Buffer.from(reply.body.subarray(0, 5)).toString('latin1')).toBe('\n\x032.0');
    await expect(documents.answer({ accept: 'text/html' })).rejects.toThrow(
      'only the following media types',
    );
  });

  it('is gzipped for clients that accept it', async () => {
    const documents = v2();
    const reply = await documents.answer({ acceptEncoding: 'gzip, deflate' });
    expect(reply.headers).toMatchObject({ 'Content-Encoding': 'gzip' });
    expect(gunzipSync(reply.body).equals((await documents.answer({})).body)).toBe(true);
    expect((await documents.answer({ acceptEncoding: 'gzip;q=0' })).headers).not.toHaveProperty(
      'Content-Encoding',
    );
  });
});
