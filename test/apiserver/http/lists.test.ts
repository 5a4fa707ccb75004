// Tests lists over HTTP: consistent pagination during writes, remainingItemCount, past
// resourceVersions and compaction.
import type { ApiResponse, ApiClient, Json } from '../../support/clients/api-client.ts';
import { compact } from '../../support/servers/compact.ts';
import { DeferredTimerClock } from '../../support/clocks/deferred-timer-clock.ts';
import { expectFailure } from '../../support/clients/failure.ts';
import { ownMapsOnly } from '../../support/servers/flags.ts';
import { TestServer } from '../../support/servers/running-server.ts';

const templates = '/api/v1/namespaces/default/podtemplates';
const total = 40;
const template = { spec: { containers: [{ name: 'c', image: 'i' }] } };

const clock = new DeferredTimerClock();
let server: TestServer;
let api: ApiClient;

beforeAll(async () => {
  server = await TestServer.start([ownMapsOnly], { clock });
  ({ api } = server);
  await Promise.all(
    Array.from({ length: total }, (_, at) =>
      api.post(templates, {
        metadata: { name: nameOf(at), labels: { odd: String(at % 2) } },
        template,
      }),
    ),
  );
});

afterAll(() => server.stop());

const nameOf = (at: number): string => `t-${String(at).padStart(3, '0')}`;
const namesOf = ({ json }: ApiResponse): string[] =>
  (json['items'] as { metadata: { name: string } }[]).map(({ metadata }) => metadata.name);
const metadataOf = ({ json }: ApiResponse): Json => json['metadata'] as Json;
const everything = Array.from({ length: total }, (_, at) => nameOf(at));

interface PagedList {
  readonly names: string[];
  readonly versions: Set<unknown>;
}

async function listAllPages(
  query: string,
  sizes: readonly number[],
  between?: () => Promise<unknown>,
): Promise<PagedList> {
  const names: string[] = [];
  const versions = new Set<unknown>();
  let token: string | undefined = '';
  for (let at = 0; token !== undefined; at++) {
    const limit = sizes[at % sizes.length] ?? 1;
    const page = await api.get(`${templates}?limit=${String(limit)}&continue=${token}${query}`);
    expect(page.code).toBe(200);
    const { resourceVersion, continue: next, remainingItemCount } = metadataOf(page);
    const found = namesOf(page);
    expect(found.length).toBeLessThanOrEqual(limit);
    names.push(...found);
    versions.add(resourceVersion);
    if (query === '') {
      const left = total - names.length;
      expect(remainingItemCount).toBe(left === 0 ? undefined : left);
    }
    token = next as string | undefined; // Safe because the token is a string if present.
    await between?.();
  }
  return { names, versions };
}

describe('a paginated list', () => {
  it('is one ordered snapshot for any page size, despite concurrent writes', async () => {
    let count = 0;
    const { names, versions } = await listAllPages('', [7, 3, 11], async () => {
      const name = `t-0${String((count += 1))}x`;
      expect((await api.post(templates, { metadata: { name }, template })).code).toBe(201);
      await api.delete(`${templates}/${name}`);
      await api.patch(`${templates}/${nameOf(39)}`, 'merge', { metadata: { labels: { n: name } } });
    });
    expect(names).toEqual(everything);
    expect(versions.size).toBe(1);
  });

  it('with a selector returns only matching objects', async () => {
    const { names } = await listAllPages('&labelSelector=odd%3D1', [6]);
    expect(names).toEqual(everything.filter((_, at) => at % 2 === 1));
  });

  it('has no continue token if it fits in one page', async () => {
    const page = await api.get(`${templates}?limit=500`);
    expect(namesOf(page)).toEqual(everything);
    expect(Object.keys(metadataOf(page))).toEqual(['resourceVersion']);
  });

  it('rejects a continue token combined with a resourceVersion', async () => {
    const { continue: token } = metadataOf(await api.get(`${templates}?limit=1`));
    const response = await api.get(`${templates}?continue=${String(token)}&resourceVersion=5`);
    expectFailure(
      response,
      '400 BadRequest',
      'specifying resource version is not allowed when using continue',
    );
  });

  it('returns no items for a continue token from another resource', async () => {
    const { continue: token } = metadataOf(await api.get(`${templates}?limit=1`));
    const response = await api.get(`/api/v1/nodes?limit=1&continue=${String(token)}`);
    expect([response.code, response.json['items']]).toEqual([200, []]);
  });
});

describe('a list at a resourceVersion', () => {
  it('returns that snapshot with Exact and a newer one with NotOlderThan', async () => {
    const before = await api.get(templates);
    await api.delete(`${templates}/${nameOf(0)}`);
    const at = String(metadataOf(before)['resourceVersion']);
    const exact = await api.get(`${templates}?resourceVersion=${at}&resourceVersionMatch=Exact`);
    expect(exact.text).toBe(before.text);
    const fresh = await api.get(
      `${templates}?resourceVersion=${at}&resourceVersionMatch=NotOlderThan`,
    );
    expect(namesOf(fresh)).not.toContain(nameOf(0));
    expect(Number(metadataOf(fresh)['resourceVersion'])).toBeGreaterThan(Number(at));
    await api.post(templates, {
      metadata: { name: nameOf(0), labels: { odd: '0' } },
      template,
    });
  });

  it('in the future is rejected with the cause ResourceVersionTooLarge', async () => {
    for (const match of ['Exact', 'NotOlderThan']) {
      const response = await api.get(
        `${templates}?resourceVersion=999999&resourceVersionMatch=${match}`,
      );
      expectFailure(response, '504 Timeout', 'Too large resource version: 999999, current: ');
      expect(response.json['details']).toMatchObject({
        causes: [{ reason: 'ResourceVersionTooLarge' }],
      });
    }
  });

  it('that was compacted returns 410 with a token to continue at the latest revision', async () => {
    const first = await api.get(`${templates}?limit=10`);
    const { continue: token, resourceVersion: then } = metadataOf(first);
    const added = 't-010-new';
    await api.post(templates, { metadata: { name: added }, template });
    await compact(api, clock, String(then));
    const expired = await api.get(`${templates}?limit=10&continue=${String(token)}`);
    expect(expired.code).toBe(410);
    expect(expired.json).toMatchObject({
      kind: 'Status',
      reason: 'Expired',
      message: expect.stringContaining('The provided continue parameter is too old'),
    });
    const { continue: fresh } = metadataOf(expired);
    const second = await api.get(`${templates}?limit=10&continue=${String(fresh)}`);
    expect(namesOf(second)).toEqual([nameOf(10), added, ...everything.slice(11, 19)]);
    const { resourceVersion: now, continue: more, remainingItemCount } = metadataOf(second);
    expect(now).not.toBe(then);
    expect(remainingItemCount).toBe(total - 19);
    const third = await api.get(`${templates}?limit=10&continue=${String(more)}`);
    expect(metadataOf(third)['resourceVersion']).toBe(now);
    await api.delete(`${templates}/${added}`);
  });

  it('that was compacted is rejected with Exact', async () => {
    const { resourceVersion } = metadataOf(await api.get(templates));
    await api.patch(`${templates}/${nameOf(1)}`, 'merge', { metadata: { labels: { n: 'y' } } });
    await compact(api, clock, String(resourceVersion));
    const exact = `resourceVersion=${String(resourceVersion)}&resourceVersionMatch=Exact`;
    const response = await api.get(`${templates}?${exact}`);
    expectFailure(response, '410 Expired', 'too old');
  });
});
