// Tests watches over HTTPS.
import { once } from 'node:events';
import { request } from 'node:https';
import { configMap } from '../../../support/objects/objects.ts';
import { configmaps, TestServer } from '../../../support/servers/running-server.ts';

let server: TestServer;

beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

describe('a watch', () => {
  const open = (path: string, accept = 'application/json') =>
    new Promise<AsyncIterator<Record<string, unknown>>>((resolve, reject) => {
      const sent = request(server.options(path, { headers: { Accept: accept } }), (response) => {
        expect(response.statusCode).toBe(200);
        expect(response.headers['content-type']).toBe('application/json');
        resolve(linesOf(response));
      });
      sent.once('error', reject);
      sent.end();
    });

  async function* linesOf(response: AsyncIterable<Buffer>) {
    let pending: Buffer[] = [];
    for await (const chunk of response) {
      pending.push(chunk);
      if (!chunk.includes('\n')) continue;
      const lines = Buffer.concat(pending).toString().split('\n');
      pending = [Buffer.from(lines.pop() ?? '')];
      // Safe because each line is one watch event.
      for (const line of lines) yield JSON.parse(line) as Record<string, unknown>;
    }
  }

  const next = async (events: AsyncIterator<Record<string, unknown>>) =>
    (await events.next()).value as unknown;

  it('sends headers immediately and then streams events', async () => {
    const { json } = await server.request(configmaps);
    const version = (json['metadata'] as { resourceVersion: string }).resourceVersion;
    const events = await open(`${configmaps}?watch=1&resourceVersion=${version}`);
    await server.post(configmaps, configMap('watched'));
    expect(await next(events)).toMatchObject({
      type: 'ADDED',
      object: { kind: 'ConfigMap', metadata: { name: 'watched' } },
    });
    await server.request(`${configmaps}/watched`, { method: 'DELETE' });
    expect(await next(events)).toMatchObject({ type: 'DELETED' });
    await events.return?.();
  });

  it('can stream Tables, with columns only in the first event', async () => {
    await server.post(configmaps, configMap('row'));
    const events = await open(
      `${configmaps}?watch=1&fieldSelector=metadata.name%3Drow`,
      'application/json;as=Table;v=v1;g=meta.k8s.io',
    );
    expect(await next(events)).toMatchObject({
      type: 'ADDED',
      object: { kind: 'Table', columnDefinitions: [{ name: 'Name' }, {}, {}], rows: [{}] },
    });
    await server.request(`${configmaps}/row`, { method: 'DELETE' });
    expect(await next(events)).toMatchObject({
      type: 'DELETED',
      object: { columnDefinitions: null },
    });
    await events.return?.();
  });

  it('can stream PartialObjectMetadata under the legacy /watch path', async () => {
    await server.post(configmaps, configMap('old', { secret: 'x' }));
    const events = await open(
      '/api/v1/watch/namespaces/default/configmaps/old',
      'application/json;as=PartialObjectMetadata;v=v1;g=meta.k8s.io',
    );
    const first = (await next(events)) as { object: unknown };
    expect(first.object).toMatchObject({
      kind: 'PartialObjectMetadata',
      metadata: { name: 'old' },
    });
    expect(first.object).not.toHaveProperty('data');
    await events.return?.();
  });

  it('selects a name with a comma under the legacy /watch path', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    await server.post(`${rbac}/clusterroles`, { metadata: { name: 'a,b=c' } });
    const watch = await server.api.watch(`${rbac}/watch/clusterroles/a,b=c`);
    expect((await watch.next()).object.metadata.name).toBe('a,b=c');
    watch.close();
  });

  it('delivers initial and live events that exceed the queue size', async () => {
    const big = 'x'.repeat(1_000_000);
    const make = (names: readonly string[]): Promise<unknown> =>
      Promise.all(names.map((name) => server.post(configmaps, configMap(name, { big }))));
    await make(Array.from({ length: 18 }, (_, index) => `before-${index}`));
    const { json } = await server.request(configmaps);
    const existingCount = (json['items'] as unknown[]).length;
    const events = await open(`${configmaps}?watch=1`);
    for (let count = 0; count < existingCount; count++)
      expect(await next(events)).toMatchObject({ type: 'ADDED' });
    await make(['after-1', 'after-2', 'after-3']);
    for (let count = 0; count < 3; count++)
      expect(await next(events)).toMatchObject({ type: 'ADDED' });
    await events.return?.();
  });

  it('ends after timeoutSeconds', async () => {
    const events = await open(`/api/v1/nodes?watch=1&timeoutSeconds=1`);
    expect(await events.next()).toMatchObject({ done: true });
  });
});

describe('shutdown', () => {
  it('completes the responses of open watches', async () => {
    const other = await TestServer.start();
    const sent = request(other.options('/api/v1/nodes?watch=1'));
    sent.end();
    const [response] = await once(sent, 'response');
    response.resume();
    await Promise.all([once(response, 'end'), other.server.stop()]);
    expect(response.complete).toBe(true);
    await other.stop();
  });
});
