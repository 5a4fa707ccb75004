// Tests response formats and request body handling over HTTPS.
import { once } from 'node:events';
import { request } from 'node:https';
import { gunzipSync } from 'node:zlib';
import { load } from 'js-yaml';
import { configMap } from '../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../support/servers/running-server.ts';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

describe('a response', () => {
  beforeAll(async () => {
    await server.post(configmaps, configMap('form', { a: '1' }));
  });

  it('has the content type, cache control, audit ID and APF headers', async () => {
    const { headers } = await server.request(`${configmaps}/form`);
    expect(headers).toMatchObject({
      'content-type': 'application/json',
      'cache-control': 'no-cache, private',
      'audit-id': expect.stringMatching(/^[0-9a-f-]{36}$/),
      'x-kubernetes-pf-flowschema-uid': expect.any(String),
      'x-kubernetes-pf-prioritylevel-uid': expect.any(String),
    });
    const named = await server.request('/healthz', { headers: { 'Audit-ID': 'mine-1' } });
    expect(named.headers['audit-id']).toBe('mine-1');
  });

  it('with status 204 has no body or content headers', async () => {
    const spec = { containers: [{ name: 'c', image: 'i' }] };
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'idle' }, spec };
    await server.post('/api/v1/namespaces/default/pods', pod);
    const { code, headers, text } = await server.request(
      '/api/v1/namespaces/default/pods/idle/log',
    );
    expect([code, text]).toEqual([204, '']);
    expect(headers).not.toHaveProperty('content-type');
    expect(headers).not.toHaveProperty('content-length');
  });

  it('is compact by default and indented for curl, wget and browsers', async () => {
    const compact = await server.request(`${configmaps}/form`);
    expect(compact.text).toMatch(/^\{"kind".*\}\n$/);
    for (const agent of ['curl/8.0', 'Wget/1.2', 'Mozilla/5.0 (X11)']) {
      const { text } = await server.request(`${configmaps}/form`, {
        headers: { 'User-Agent': agent },
      });
      expect(text).toContain('\n  "metadata": {\n');
    }
    expect((await server.request(`${configmaps}/form?pretty=true`)).text).toContain('\n  "kind"');
    const requestOptions = { headers: { 'User-Agent': 'curl/8.0' } };
    expect((await server.request(`${configmaps}/form?pretty=false`, requestOptions)).text).toBe(
      compact.text,
    );
  });

  it('is YAML on request, including errors', async () => {
    const headers = { Accept: 'application/yaml' };
    const object = await server.request(`${configmaps}/form`, { headers });
    expect(object.headers['content-type']).toBe('application/yaml');
    expect(object.text).toContain('\nkind: ConfigMap\n');
    const missing = await server.request(`${configmaps}/nothing`, { headers });
    expect(missing.code).toBe(404);
    expect(missing.text).toContain('\nreason: NotFound\n');
  });

  it('is a Table on request', async () => {
    const headers = { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io,application/json' };
    const one = await server.request(`${configmaps}/form`, { headers });
    expect(one.json).toMatchObject({
      kind: 'Table',
      rows: [{ cells: ['form', 1, expect.any(String)] }],
    });
    const { json } = await server.request('/api/v1/nodes', { headers });
    expect(json).toMatchObject({ kind: 'Table', apiVersion: 'meta.k8s.io/v1', rows: [] });
    const bad = await server.request(`${configmaps}?includeObject=Some`, { headers });
    expect(bad.code).toBe(400);
  });

  it('for a long list is streamed with the same content in every format', async () => {
    const secrets = '/api/v1/namespaces/default/secrets';
    const names = Array.from({ length: 101 }, (_, index) => `long-${index}`);
    for (const name of names)
      await server.post(secrets, { apiVersion: 'v1', kind: 'Secret', metadata: { name } });
    const ageless = (text: string): string => text.replaceAll(/"\d+s"|(?<=- )\d+s$/gm, '"now"');
    for (const as of ['', ';as=Table;g=meta.k8s.io;v=v1']) {
      const requestOptions = (format: string) => ({
        headers: { Accept: `application/${format}${as}` },
      });
      const json: unknown = JSON.parse(
        ageless((await server.request(secrets, requestOptions('json'))).text),
      );
      const yaml = await server.request(secrets, requestOptions('yaml'));
      expect(yaml.headers).toMatchObject({
        'content-type': 'application/yaml',
        'transfer-encoding': 'chunked',
      });
      expect(load(ageless(yaml.text))).toEqual(json);
      const pretty = await server.request(`${secrets}?pretty=1`, requestOptions('json'));
      expect(pretty.headers['transfer-encoding']).toBe('chunked');
      expect(ageless(pretty.text)).toBe(JSON.stringify(json, undefined, 2));
    }
  });

  it('is PartialObjectMetadata on request, for objects and lists', async () => {
    const accept = (as: string) => ({
      headers: { Accept: `application/json;as=${as};g=meta.k8s.io;v=v1` },
    });
    const object = await server.request(`${configmaps}/form`, accept('PartialObjectMetadata'));
    expect(object.json).toMatchObject({
      kind: 'PartialObjectMetadata',
      metadata: { name: 'form' },
    });
    expect(object.json['data']).toBeUndefined();
    const { json } = await server.request(configmaps, accept('PartialObjectMetadataList'));
    expect(json).toMatchObject({ kind: 'PartialObjectMetadataList', apiVersion: 'meta.k8s.io/v1' });
    expect(JSON.stringify(json['items'])).not.toContain('"data"');
  });

  it('is 406 when nothing acceptable can be served', async () => {
    const headers = { Accept: 'application/cbor' };
    const response = await server.request(configmaps, { headers });
    expect(response.code).toBe(406);
    expect(response.json).toMatchObject({ reason: 'NotAcceptable', code: 406 });
    const review = await server.request('/apis/authorization.k8s.io/v1/selfsubjectaccessreviews', {
      method: 'POST',
      headers: { Accept: 'application/json;as=Table;v=v1;g=meta.k8s.io' },
      body: '{}',
    });
    expect(review.code).toBe(406);
  });

  it('is gzipped when it is large and the client accepts gzip', async () => {
    const big = Object.fromEntries(['a', 'b', 'c'].map((key) => [key, 'x'.repeat(60_000)]));
    await server.post(configmaps, configMap('big', big));
    const compressed = await server.request(`${configmaps}/big`, {
      headers: { 'Accept-Encoding': 'gzip' },
    });
    expect(compressed.headers['content-encoding']).toBe('gzip');
    expect(JSON.parse(gunzipSync(compressed.body).toString())).toMatchObject({ data: big });
    const list = await server.request(configmaps, {
      headers: { 'Accept-Encoding': 'br, gzip;q=0.5' },
    });
    expect(gunzipSync(list.body).toString()).toContain('"kind":"ConfigMapList"');
    const small = await server.request(`${configmaps}/form`, {
      headers: { 'Accept-Encoding': 'gzip' },
    });
    expect(small.headers['content-encoding']).toBeUndefined();
    const plain = await server.request(configmaps, { headers: { 'Accept-Encoding': 'gzip;q=0' } });
    expect(plain.headers['content-length']).toBe(String(plain.body.length));
    await server.request(`${configmaps}/big`, { method: 'DELETE' });
  });

  it('has no body for HEAD', async () => {
    const response = await server.request(`${configmaps}/form`, { method: 'HEAD' });
    expect([response.code, response.text]).toEqual([200, '']);
  });

  it('for the OpenAPI index supports ETag and If-None-Match', async () => {
    const first = await server.request('/openapi/v3');
    expect(first.code).toBe(200);
    const tag = first.headers.etag ?? '';
    expect(tag).not.toBe('');
    const again = await server.request('/openapi/v3', { headers: { 'If-None-Match': tag } });
    expect([again.code, again.text]).toEqual([304, '']);
  });
});

describe('a request body', () => {
  const create = { method: 'POST', headers: { 'Content-Type': 'application/json' } };

  it('over 3 MiB is rejected before it is read', async () => {
    const body = Buffer.alloc(3 * 1024 * 1024 + 1, 0x20);
    const response = await server.request(configmaps, { ...create, body });
    expect(response.code).toBe(413);
    expect(response.json).toMatchObject({
      reason: 'RequestEntityTooLarge',
      message: 'Request entity too large: limit is 3145728',
    });
  });

  it('without Content-Length is rejected once it exceeds the limit', async () => {
    const response = await new Promise<number | undefined>((resolve, reject) => {
      const sent = request(server.options(configmaps, create), (response) => {
        response.resume();
        resolve(response.statusCode);
      });
      sent.once('error', reject);
      const chunk = Buffer.alloc(1024 * 1024, 0x20);
      for (let i = 0; i < 4; i++) sent.write(chunk);
    });
    expect(response).toBe(413);
  });

  it('that is truncated creates nothing', async () => {
    const sent = request(
      server.options(configmaps, {
        ...create,
        headers: { ...create.headers, 'Content-Length': '500' },
      }),
    );
    sent.on('error', () => undefined);
    sent.write(JSON.stringify(configMap('half')).slice(0, 40));
    await once(sent, 'socket');
    sent.destroy();
    expect((await server.request(`${configmaps}/half`)).code).toBe(404);
  });

  it('may be protobuf, as typed Go clients send it', async () => {
    // A ConfigMap `proto` with data x=y, as kubectl create configmap encodes it.
    const body = Buffer.from(
      '6b3873000a0f0a0276311209436f6e6669674d6170121f0a150a0570726f746f12001a0022002a0032003800420012060a017812017' +
        '91a002200',
      'hex',
    );
    const headers = { 'Content-Type': 'application/vnd.kubernetes.protobuf' };
    const response = await server.request(configmaps, { method: 'POST', headers, body });
    expect(response.code).toBe(201);
    expect(response.json).toMatchObject({ metadata: { name: 'proto' }, data: { x: 'y' } });
    const broken = await server.request(configmaps, {
      method: 'POST',
      headers,
      body: body.subarray(0, 30),
    });
    expect(broken.code).toBe(400);
  });

  it('of an unknown type is 415', async () => {
    const headers = { 'Content-Type': 'text/html' };
    const response = await server.request(configmaps, { method: 'POST', headers, body: '<p>' });
    expect(response.code).toBe(415);
  });
});
