// Checks over HTTPS that protobuf responses have the same content as JSON responses.
import { afterAll, beforeAll, describe, expect, it } from '@jest/globals';
import {
  EncodedEntries,
  wholeObjects,
} from '../../../../apiserver/http/response/protobuf-cache.js';
import { bodyOf } from '../../../../apiserver/schema/protobuf/encode.js';
import { ProtobufDecoder } from '../../../../apiserver/schema/protobuf/decode.js';
import { textOf, WireReader } from '../../../../apiserver/schema/protobuf/wire-reader.js';
import { configmap, configmaps, TestServer, type Answer } from '../../../support/running-server.js';

const protobuf = 'application/vnd.kubernetes.protobuf';
const metadataOnly = `${protobuf};as=PartialObjectMetadataList;g=meta.k8s.io;v=v1`;
const decoder = new ProtobufDecoder();
let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

const ask = (path: string, accept = protobuf): Promise<Answer> =>
  server.ask(path, { headers: { Accept: accept } });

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
function itemsOf({ body }: Answer, kind: string, field = 2): unknown[] {
  const [list = new Uint8Array()] = fieldsOf(body.subarray(4))[2] ?? [];
  return (fieldsOf(list)[field] ?? []).map((message) =>
    decoder.decode(bodyOf({ apiVersion: 'v1', kind, message })),
  );
}

describe('a protobuf response', () => {
  it('has the same object as the JSON response', async () => {
    await server.post(configmaps, configmap('object', { a: 'ünï' }));
    const answer = await ask(`${configmaps}/object`);
    expect(answer.headers['content-type']).toBe(protobuf);
    expect(decoder.decode(answer.body)).toEqual((await server.ask(`${configmaps}/object`)).json);
  });

  it('is a Status for errors', async () => {
    const missing = await ask(`${configmaps}/nothing`);
    expect(missing.code).toBe(404);
    expect(missing.headers['content-type']).toBe(protobuf);
    expect(decoder.decode(missing.body)).toMatchObject({
      kind: 'Status',
      apiVersion: 'v1',
      reason: 'NotFound',
      details: { name: 'nothing', kind: 'configmaps' },
      code: 404,
    });
  });

  it('encodes a list that spans several chunks, gzipped on request', async () => {
    const text = 'x'.repeat(20_000);
    for (let i = 0; i < 10; i++) await server.post(configmaps, configmap(`list-${i}`, { text }));
    const answer = await ask(`${configmaps}?limit=500`);
    expect(answer.headers['content-length']).toBe(String(answer.body.length));
    const { json } = await server.ask(configmaps);
    const head = { apiVersion: 'v1', kind: 'ConfigMap' };
    // Safe because a list has items.
    const items = (json['items'] as object[]).map((item) => ({ ...head, ...item }));
    expect(itemsOf(answer, 'ConfigMap')).toEqual(items);
    const headers = { Accept: protobuf, 'Accept-Encoding': 'gzip' };
    const packed = await server.ask(configmaps, { headers });
    expect(packed.headers).toMatchObject({ 'content-encoding': 'gzip', vary: 'Accept-Encoding' });
  });

  it('encodes PartialObjectMetadataList with the field numbers of the requested version', async () => {
    await server.post(configmaps, configmap('meta', { a: 'b' }));
    const wanted = { metadata: { name: 'meta', namespace: 'default' } };
    const list = itemsOf(await ask(configmaps, metadataOnly), 'PartialObjectMetadata');
    expect(list).toContainEqual(
      expect.objectContaining({ metadata: expect.objectContaining(wanted.metadata) }),
    );
    expect(JSON.stringify(list)).not.toContain('"data"');
    const old = await ask(configmaps, metadataOnly.replace('v=v1', 'v=v1beta1'));
    expect(itemsOf(old, 'PartialObjectMetadata', 1)).toEqual(list);
  });

  it('to a watch has length-prefixed events', async () => {
    const { json } = await server.ask(configmaps);
    // Safe because a list has metadata.
    const { resourceVersion } = json['metadata'] as { resourceVersion: string };
    await server.post(configmaps, configmap('watched'));
    const answer = await ask(
      `${configmaps}?watch=1&timeoutSeconds=1&resourceVersion=${resourceVersion}`,
    );
    expect(answer.headers['content-type']).toBe(`${protobuf};stream=watch`);
    const length = answer.body.readUInt32BE(0);
    expect(answer.body.length).toBe(4 + length);
    const [, [type = new Uint8Array()] = [], [object = new Uint8Array()] = []] = fieldsOf(
      answer.body.subarray(4),
    );
    expect(textOf(type)).toBe('ADDED');
    const [body = new Uint8Array()] = fieldsOf(object)[1] ?? [];
    expect(decoder.decode(body)).toEqual((await server.ask(`${configmaps}/watched`)).json);
  });

  it('for a large object is encoded once for concurrent requests', async () => {
    let timesRead = 0;
    const read: typeof wholeObjects.read = (json) => {
      timesRead++;
      return wholeObjects.read(json);
    };
    const entries = new EncodedEntries({ ...wholeObjects, read });
    const large = Buffer.from(JSON.stringify(configmap('large', { text: 'x'.repeat(100_000) })));
    const made = await Promise.all([1, 2, 3].map(() => entries.getInTurns(large)));
    expect(new Set(made).size).toBe(1);
    expect(timesRead).toBe(1);
  });

  it('is offered in the 406 for a YAML watch, which has no event framing', async () => {
    const answer = await ask(`${configmaps}?watch=1`, 'application/yaml');
    expect(answer.code).toBe(406);
    expect(answer.text).toContain(`application/json;stream=watch, ${protobuf};stream=watch`);
  });

  it('is available for discovery', async () => {
    const answer = await ask('/api/v1');
    const { json } = await server.ask('/api/v1');
    expect(decoder.decode(answer.body)).toMatchObject({ groupVersion: json['groupVersion'] });
  });
});
