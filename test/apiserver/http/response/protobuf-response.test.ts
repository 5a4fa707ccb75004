// Checks over HTTPS that protobuf responses have the same content as JSON responses.
import { once } from 'node:events';
import { get } from 'node:https';
import {
  ProtobufCache,
  fullObjectEncoder,
} from '../../../../apiserver/http/response/protobuf-cache.ts';
import { bodyOf } from '../../../../apiserver/schema/protobuf/encode.ts';
import { decodeProtobuf } from '../../../../apiserver/schema/protobuf/decode.ts';
import { decodeWireString, WireReader } from '../../../../runtime/protobuf/wire-reader.ts';
import { configMap } from '../../../support/objects/objects.ts';
import {
  configmaps,
  TestServer,
  type HttpResponse,
} from '../../../support/servers/running-server.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';

const protobuf = 'application/vnd.kubernetes.protobuf';
const metadataOnly = `${protobuf};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`;
let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

const getAs = (path: string, accept = protobuf): Promise<HttpResponse> =>
  server.request(path, { headers: { Accept: accept } });

/** Returns the length-delimited fields of a message, indexed by field number. */
function fieldsOf(message: Uint8Array): Uint8Array[][] {
  const found: Uint8Array[][] = [];
  const reader = new WireReader(message);
  while (!reader.isAtEnd) {
    const { field, wire } = reader.tag();
    if (wire === 2) (found[field] ??= []).push(reader.bytes());
    else reader.skip(wire);
  }
  return found;
}

/** Decodes the items of a list as standalone objects. */
function itemsOf({ body }: HttpResponse, kind: string, field = 2): unknown[] {
  const [list = new Uint8Array()] = fieldsOf(body.subarray(4))[2] ?? [];
  return (fieldsOf(list)[field] ?? []).map((message) =>
    decodeProtobuf(bodyOf({ apiVersion: 'v1', kind, message })),
  );
}

describe('a protobuf response', () => {
  it('has the same object as the JSON response', async () => {
    await server.post(configmaps, configMap('object', { a: 'ünï' }));
    const response = await getAs(`${configmaps}/object`);
    expect(response.headers['content-type']).toBe(protobuf);
    expect(decodeProtobuf(response.body)).toEqual(
      (await server.request(`${configmaps}/object`)).json,
    );
  });

  it.each([
    ['/api/v1', 'secrets', { stringData: { b: 'ünï', 10: '', 9: '<' } }],
    ['/api/v1', 'pods', { spec: { containers: [{ name: 'c', image: 'i' }] } }],
    [
      '/apis/apps/v1',
      'controllerrevisions',
      { revision: 1, data: { b: '<', a: [{ 9: 1, 10: 2 }] } },
    ],
  ])('to a large write to %s %s equals the encoding of its JSON', async (api, plural, body) => {
    const path = `${api}/namespaces/default/${plural}`;
    const metadata = { name: 'large-write', annotations: { text: 'ü'.repeat(40_000) } };
    const created = await server.post(path, { metadata, ...body }, { Accept: protobuf });
    const stored = await server.request(`${path}/large-write`);
    const expected = bodyOf(new ProtobufCache(fullObjectEncoder, new Memory()).get(stored.body));
    expect([created.code, created.body.equals(expected)]).toEqual([201, true]);
  });

  it('to a write has the same bytes as one that is encoded from the stored JSON', async () => {
    const pods = '/api/v1/namespaces/default/pods';
    const containers = [{ name: 'c', image: 'i', resources: { limits: { cpu: 0.5 } } }];
    const metadata = { name: 'written', labels: { b: '1', a: '' }, annotations: { text: 'ünï' } };
    const created = await server.request(pods, {
      method: 'POST',
      headers: { Accept: protobuf, 'Content-Type': 'application/json' },
      body: JSON.stringify({ metadata, spec: { containers } }),
    });
    expect(created.code).toBe(201);
    const stored = (await server.request(`${pods}/written`)).body;
    const expected = bodyOf(fullObjectEncoder.write(fullObjectEncoder.read(stored)));
    expect(created.body).toEqual(expected);
  });

  it('is a Status for errors', async () => {
    const missing = await getAs(`${configmaps}/nothing`);
    expect(missing.code).toBe(404);
    expect(missing.headers['content-type']).toBe(protobuf);
    expect(decodeProtobuf(missing.body)).toMatchObject({
      kind: 'Status',
      apiVersion: 'v1',
      reason: 'NotFound',
      details: { name: 'nothing', kind: 'configmaps' },
      code: 404,
    });
  });

  it('encodes a list that spans several chunks, gzipped on request', async () => {
    const text = 'x'.repeat(20_000);
    for (let i = 0; i < 10; i++) await server.post(configmaps, configMap(`list-${i}`, { text }));
    const response = await getAs(`${configmaps}?limit=500`);
    expect(response.headers['content-length']).toBe(String(response.body.length));
    const { json } = await server.request(configmaps);
    const typeMeta = { apiVersion: 'v1', kind: 'ConfigMap' };
    // Safe because a list has items.
    const items = (json['items'] as object[]).map((item) => ({ ...typeMeta, ...item }));
    expect(itemsOf(response, 'ConfigMap')).toEqual(items);
    const headers = { Accept: protobuf, 'Accept-Encoding': 'gzip' };
    const compressed = await server.request(configmaps, { headers });
    expect(compressed.headers).toMatchObject({
      'content-encoding': 'gzip',
      vary: 'Accept-Encoding',
    });
  });

  it('encodes PartialObjectMetadataList with the field numbers of the requested version', async () => {
    await server.post(configmaps, configMap('meta', { a: 'b' }));
    const expected = { metadata: { name: 'meta', namespace: 'default' } };
    const list = itemsOf(await getAs(configmaps, metadataOnly), 'PartialObjectMetadata');
    expect(list).toContainEqual(
      expect.objectContaining({ metadata: expect.objectContaining(expected.metadata) }),
    );
    expect(JSON.stringify(list)).not.toContain('"data"');
    const old = await getAs(configmaps, metadataOnly.replace('v=v1', 'v=v1beta1'));
    expect(itemsOf(old, 'PartialObjectMetadata', 1)).toEqual(list);
  });

  it('to a watch has length-prefixed events', async () => {
    const { json } = await server.request(configmaps);
    // Safe because a list has metadata.
    const { resourceVersion } = json['metadata'] as { resourceVersion: string };
    await server.post(configmaps, configMap('watched'));
    const path = `${configmaps}?watch=1&resourceVersion=${resourceVersion}`;
    const watch = get(server.options(path, { headers: { Accept: protobuf } }));
    const [response] = await once(watch, 'response');
    expect(response.headers['content-type']).toBe(`${protobuf};stream=watch`);
    let frame = Buffer.alloc(0);
    for await (const chunk of response) {
      frame = Buffer.concat([frame, chunk]);
      if (frame.length >= 4 && frame.length >= 4 + frame.readUInt32BE(0)) break;
    }
    expect(frame.length).toBe(4 + frame.readUInt32BE(0));
    const [, [type = new Uint8Array()] = [], [object = new Uint8Array()] = []] = fieldsOf(
      frame.subarray(4),
    );
    expect(decodeWireString(type)).toBe('ADDED');
    const [body = new Uint8Array()] = fieldsOf(object)[1] ?? [];
    expect(decodeProtobuf(body)).toEqual((await server.request(`${configmaps}/watched`)).json);
  });

  it('for a large object is encoded once for concurrent requests', async () => {
    let timesRead = 0;
    const read: typeof fullObjectEncoder.read = (json) => {
      timesRead++;
      return fullObjectEncoder.read(json);
    };
    const entries = new ProtobufCache({ ...fullObjectEncoder, read }, new Memory());
    const large = Buffer.from(JSON.stringify(configMap('large', { text: 'x'.repeat(100_000) })));
    const result = await Promise.all([1, 2, 3].map(() => entries.getIncrementally(large)));
    expect(new Set(result).size).toBe(1);
    expect(timesRead).toBe(1);
  });

  it('stays cached while memory is short, until it is reclaimed, but no other is added', () => {
    const memory = new Memory();
    const entries = new ProtobufCache(fullObjectEncoder, memory);
    const early = Buffer.from(JSON.stringify(configMap('early')));
    const late = Buffer.from(JSON.stringify(configMap('late')));
    const encoded = entries.get(early);
    memory.level = 'short';
    expect(entries.get(late)).not.toBe(entries.get(late));
    expect(entries.get(early)).toBe(encoded);
    memory.reclaim();
    expect(entries.get(early)).not.toBe(encoded);
  });

  it('is offered in the 406 for a YAML watch, which has no event framing', async () => {
    const response = await getAs(`${configmaps}?watch=1`, 'application/yaml');
    expect(response.code).toBe(406);
    expect(response.text).toContain(`application/json;stream=watch, ${protobuf};stream=watch`);
  });

  it('is available for discovery', async () => {
    const response = await getAs('/api/v1');
    const { json } = await server.request('/api/v1');
    expect(decodeProtobuf(response.body)).toMatchObject({ groupVersion: json['groupVersion'] });
  });
});
