import { setTimeout as sleep } from 'node:timers/promises';
import type { MemberApi } from '../../../../store/index.ts';
import { statusPage } from '../../../../store/etcd-server/http/health-endpoints.ts';
import { putOp, txnOf } from '../../../contracts/operations.ts';
import { RawClient } from '../raw-client.ts';
import { runApi, type RunningApi } from '../running-api.ts';

let running: RunningApi;
beforeAll(async () => {
  running = await runApi();
});
afterAll(() => running.close());

async function get(path: string, base = running.url): Promise<{ status: number; text: string }> {
  const response = await fetch(`${base}${path}`);
  return { status: response.status, text: await response.text() };
}

/** Returns the sample lines of a metric. */
async function values(name: string): Promise<string[]> {
  const { text } = await get('/metrics');
  return text
    .split('\n')
    .filter((line) => line.startsWith(`${name} `) || line.startsWith(`${name}{`));
}

describe('health endpoints', () => {
  it.each([
    ['/version', 200, '{"etcdserver":"3.6.14","etcdcluster":"3.6.0","storage":"3.6.0"}'],
    ['/health', 200, '{"health":"true","reason":""}'],
    ['/health?serializable=true', 200, '{"health":"true","reason":""}'],
    ['/livez', 200, 'ok\n'],
    ['/livez?verbose', 200, '[+]serializable_read ok\nok\n'],
    ['/readyz/linearizable_read?verbose', 200, '[+]linearizable_read ok\nok\n'],
    ['/readyz?allowlist=serializable_read&verbose', 200, '[+]serializable_read ok\nok\n'],
    [
      '/readyz?exclude=data_corruption&exclude=linearizable_read&exclude=non_learner&verbose',
      200,
      '[+]serializable_read ok\nok\n',
    ],
    ['/livez/linearizable_read', 404, '404 page not found\n'],
    ['/readyz/a/b', 404, '404 page not found\n'],
    ['/', 404, '404 page not found\n'],
    ['//', 404, '404 page not found\n'],
  ])('%s', async (path, status, text) => {
    expect(await get(path)).toEqual({ status, text });
  });

  it('serve /debug/vars', async () => {
    const { status, text } = await get('/debug/vars');
    const memberId = running.member.header().memberId.toString(16);
    expect({ status, variables: JSON.parse(text) as unknown }).toMatchObject({
      status: 200,
      variables: { 'raft.status': { id: memberId, lead: memberId }, cmdline: process.argv },
    });
  });

  it('reject POST', async () => {
    const response = await fetch(`${running.url}/health`, { method: 'POST' });
    expect(response.status).toBe(405);
  });

  it('are served on the metrics URLs, without the gateway', async () => {
    const [base = ''] = running.api.metricsUrls;
    expect((await get('/health', base)).status).toBe(200);
    expect((await get('/metrics', base)).text).toContain('etcd_server_has_leader 1');
    const gateway = await fetch(`${base}/v3/kv/range`, { method: 'POST', body: '{}' });
    expect(gateway.status).toBe(404);
  });

  it('report alarms unless they are excluded', async () => {
    const { memberId } = running.member.header();
    const alarm = { memberId, alarm: 'nospace' } as const;
    await running.member.maintenance.activateAlarm(alarm);
    const unhealthy = { status: 503, text: '{"health":"false","reason":"ALARM NOSPACE"}' };
    expect(await get('/health')).toEqual(unhealthy);
    expect((await get('/health?exclude=NOSPACE')).status).toBe(200);
    expect((await get('/readyz')).status).toBe(200);
    await running.member.maintenance.deactivateAlarm(alarm);
    const corrupt = { memberId, alarm: 'corrupt' } as const;
    await running.member.maintenance.activateAlarm(corrupt);
    const { status, text } = await get('/readyz');
    expect({ status, text }).toEqual({
      status: 503,
      text: '[-]data_corruption failed: alarm activated: CORRUPT\n[+]linearizable_read ok\n[+]non_learner ok\n[+]serializable_read ok\nreadyz check failed\n',
    });
    await running.member.maintenance.deactivateAlarm(corrupt);
  });

  it('report a missing leader', async () => {
    // The same member, but reporting no leader.
    const node: MemberApi = Object.create(running.member, {
      hasLeader: { value: false },
      healthProblem: { value: undefined },
      storeFor: { value: () => running.member.storeFor() },
    }) as MemberApi; // Safe because its prototype is the member.
    const page = await statusPage(node, '/health', new URLSearchParams());
    expect(page).toMatchObject({
      status: 503,
      body: '{"health":"false","reason":"RAFT NO LEADER"}',
    });
    const local = await statusPage(node, '/health', new URLSearchParams('serializable=true'));
    expect(local.status).toBe(200);
  });
});

describe('metrics', () => {
  it('use etcd’s names and reflect activity', async () => {
    expect(await values('etcd_server_is_leader')).toEqual(['etcd_server_is_leader 1']);
    expect(await values('etcd_server_version')).toEqual([
      'etcd_server_version{server_version="3.6.14"} 1',
    ]);
    expect(await values('etcd_cluster_version')).toEqual([
      'etcd_cluster_version{cluster_version="3.6"} 1',
    ]);
    expect(await values('etcd_server_leader_changes_seen_total')).toEqual([
      'etcd_server_leader_changes_seen_total 1',
    ]);
    await running.member.store.txn(txnOf([putOp('metrics')]));
    expect(await values('etcd_mvcc_put_total')).toEqual(['etcd_mvcc_put_total 1']);
    const { revision } = running.member.header();
    expect(await values('etcd_debugging_mvcc_current_revision')).toEqual([
      `etcd_debugging_mvcc_current_revision ${revision}`,
    ]);
    const client = new RawClient(running.url);
    await client.request('etcdserverpb.KV/Range', { key: Buffer.from('metrics') });
    client.close();
    const labels = 'grpc_type="unary",grpc_service="etcdserverpb.KV",grpc_method="Range"';
    expect(await values('grpc_server_handled_total')).toContain(
      `grpc_server_handled_total{${labels},grpc_code="OK"} 1`,
    );
  });
});

it('the first scrape reports the delay of the event loop since the start', async () => {
  const fresh = await runApi();
  try {
    // Node.js samples the delay on a real timer of 20 ms, from its second tick on.
    for (let tick = 0; tick < 3; tick++) await sleep(25);
    const { text } = await get('/metrics', fresh.url);
    expect(Number(/^nodejs_eventloop_lag_max_seconds (.+)$/m.exec(text)?.[1])).toBeGreaterThan(0);
  } finally {
    await fresh.close();
  }
});

it('the gateway refuses a request with an Origin header, and writes nothing', async () => {
  const body = JSON.stringify({ key: btoa('from a web page') });
  const post = (path, headers) => fetch(`${running.url}${path}`, { method: 'POST', headers, body });
  for (const path of ['/v3/kv/put', '/v3beta/kv/put'])
    for (const origin of ['https://other.example', 'null'])
      expect((await post(path, { origin })).status).toBe(403);
  const range = await post('/v3/kv/range', {});
  expect(Object.keys(await range.json())).toEqual(['header']);
});
