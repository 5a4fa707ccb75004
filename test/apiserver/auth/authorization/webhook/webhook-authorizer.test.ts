// The decisions of the Webhook authorizer, on a fake clock and without a connection.
import { compileCondition } from '../../../../../apiserver/auth/authorization/webhook/match-conditions.ts';
import { WebhookAuthorizer } from '../../../../../apiserver/auth/authorization/webhook/webhook-authorizer.ts';
import { WebhookMetrics } from '../../../../../apiserver/auth/authorization/webhook/webhook-metrics.ts';
import { SteppedClock } from '../../../../support/clocks/stepped-clock.ts';
import { attributesOf, userOf } from '../../attributes.ts';
import { queueFullError } from '../../../../../apiserver/webhook-client/queue-full.ts';

/** Each call takes two seconds. `status` may be an error. */
function open(status, { conditions = [], ...settings } = {}) {
  const [clock, metrics, calls] = [new SteppedClock(1000), new WebhookMetrics(), []];
  function call({ url }, body, _timeoutMs, _signal, key) {
    calls.push({ url, key, ...JSON.parse(body) });
    clock.advance(2000);
    return status instanceof Error
      ? Promise.reject(status)
      : Promise.resolve({ ...JSON.parse(body), status });
  }
  const authorizer = new WebhookAuthorizer(
    {
      name: 'test',
      endpoint: { url: 'https://127.0.0.1/review' },
      version: 'v1',
      timeoutMs: 3000,
      authorizedTtlMs: 300_000,
      unauthorizedTtlMs: 30_000,
      failsClosed: false,
      conditions: conditions.map(compileCondition),
      ...settings,
    },
    { client: { call }, clock, metrics, signal: new AbortController().signal },
  );
  async function readMetrics() {
    const lines = (await metrics.registry.metrics()).match(
      /(?<=^apiserver_authorization_)\w+_(total|sum)\{.*/gm,
    );
    return lines ?? [];
  }
  return { authorizer, clock, calls, readMetrics };
}

const request = attributesOf('get /api');
const anna = userOf('anna', ['dev'], { uid: '1', extra: { scope: ['a'] } });
const selectors = { fields: 'a=1,b!=2', labels: 'a=1,b!=2,c in (3),d notin (4),e,!f,g>5' };
const listRequest = attributesOf('list jobs.batch/status shop/web', anna, selectors);

describe('WebhookAuthorizer', () => {
  it.each([
    ['v1', 'groups'],
    ['v1beta1', 'group'],
  ])('sends every attribute in a SubjectAccessReview of %s', async (version, groupsField) => {
    const { authorizer, calls } = open({}, { version });
    await authorizer.authorize(listRequest);
    await authorizer.authorize(attributesOf('list pods', userOf('otto', [])));
    await authorizer.authorize(attributesOf('get /api', userOf('otto', [])));
    expect(calls[0]).toMatchObject({
      url: 'https://127.0.0.1/review?timeout=3s',
      apiVersion: `authorization.k8s.io/${version}`,
      kind: 'SubjectAccessReview',
      status: { allowed: false },
    });
    const requirements = [
      { key: 'a', operator: 'In', values: ['1'] },
      { key: 'b', operator: 'NotIn', values: ['2'] },
      { key: 'c', operator: 'In', values: ['3'] },
      { key: 'd', operator: 'NotIn', values: ['4'] },
      { key: 'e', operator: 'Exists' },
      { key: 'f', operator: 'DoesNotExist' },
    ];
    expect(calls.map(({ spec }) => spec)).toEqual([
      {
        user: 'anna',
        uid: '1',
        [groupsField]: ['dev'],
        extra: { scope: ['a'] },
        resourceAttributes: {
          verb: 'list',
          group: 'batch',
          version: 'v1',
          resource: 'jobs',
          subresource: 'status',
          namespace: 'shop',
          name: 'web',
          fieldSelector: { requirements: requirements.slice(0, 2) },
          labelSelector: { requirements },
        },
      },
      { user: 'otto', resourceAttributes: { verb: 'list', version: 'v1', resource: 'pods' } },
      { user: 'otto', nonResourceAttributes: { verb: 'get', path: '/api' } },
    ]);
  });

  it.each([
    [{ allowed: true }, { allowed: true }, 300_000],
    [{}, { allowed: false }, 30_000],
    [{ denied: true }, { allowed: false, isFinal: true }, 30_000],
    [
      { allowed: true, denied: true },
      { allowed: false, isFinal: true, error: expect.stringContaining('both allow and deny') },
      30_000,
    ],
  ])('caches the response %j for its TTL', async (status, decision, ttlMs) => {
    const { authorizer, calls, clock } = open({ ...status, reason: 'why' });
    for (const [delayMs, callCount] of [
      [0, 1],
      [ttlMs - 1, 1],
      [2, 2],
    ]) {
      clock.advance(delayMs);
      expect(await authorizer.authorize(request)).toEqual({ ...decision, reason: 'why' });
      expect(calls).toHaveLength(callCount);
    }
  });

  it.each([true, false])(
    'never allows after a failed call, with failsClosed %s',
    async (failsClosed) => {
      const { authorizer, readMetrics } = open(new Error('refused'), { failsClosed });
      expect(await authorizer.authorize(request)).toEqual({
        allowed: false,
        reason: '',
        isFinal: failsClosed,
        error: 'refused',
      });
      const labels = '{name="test",result="error"}';
      expect(await readMetrics()).toEqual([
        `webhook_evaluations_total${labels} 1`,
        `webhook_duration_seconds_sum${labels} 2`,
        ...(failsClosed ? [] : [`webhook_evaluations_fail_open_total${labels} 1`]),
      ]);
    },
  );

  const failing = 'request.extra.missing == []';
  it.each([
    [[failing, 'false'], {}, 'exclusions'],
    [
      [failing, 'true'],
      { isFinal: true, error: expect.stringMatching(/^cel evaluation error: .*no such key/) },
      'evaluation_errors',
    ],
  ])('is not called for the conditions %j', async (conditions, decision, counter) => {
    const { authorizer, readMetrics } = open({ allowed: true }, { conditions, failsClosed: true });
    expect(await authorizer.authorize(request)).toEqual({
      allowed: false,
      reason: '',
      ...decision,
    });
    expect(await readMetrics()).toEqual([
      `match_condition_${counter}_total{type="Webhook",name="test"} 1`,
      'match_condition_evaluation_seconds_sum{type="Webhook",name="test"} 0',
    ]);
  });

  it.each([
    [
      "request.uid == '' && request.groups == [] && request.nonResourceAttributes.path == '/api'",
      attributesOf('get /api', userOf('otto', [])),
    ],
    [
      "request.resourceAttributes.name == '' && !has(request.nonResourceAttributes)",
      attributesOf('list pods'),
    ],
    [
      "request.resourceAttributes.labelSelector.requirements.exists(r, r.key == 'c' && r.values == ['3'])",
      listRequest,
    ],
  ])('is called for the condition %s', async (condition, attributes) => {
    const { authorizer } = open({ allowed: true }, { conditions: [condition] });
    expect(await authorizer.authorize(attributes)).toEqual({ allowed: true, reason: '' });
  });

  it('reports that it cannot list rules', () => {
    expect(open({}).authorizer.rulesOf()).toEqual({
      rules: [],
      missing: 'webhook authorizer does not support user rule resolution',
      hasMore: true,
    });
  });
});

it('a full queue and a canceled request do not fail open', async () => {
  const waiter = { signal: AbortSignal.abort(new Error('gone')) };
  const { authorizer, readMetrics } = open(new Error('aborted'));
  await expect(authorizer.authorize({ ...request, waiter })).rejects.toThrow('gone');
  expect(await readMetrics()).toEqual(Array(2).fill(expect.stringContaining('result="canceled"')));
  await expect(open(queueFullError()).authorizer.authorize(request)).rejects.toMatchObject({
    code: 429,
  });
});

it.each([
  ['allowed', 'bool'],
  ['denied', 'bool'],
  ['reason', 'string'],
  ['evaluationError', 'string'],
])('status.%s must be a %s', async (field, type) => {
  expect(await open({ allowed: true, [field]: 1 }).authorizer.authorize(request)).toMatchObject({
    allowed: false,
    error: expect.stringContaining(`status.${field} of type ${type}`),
  });
});

it('a match condition sees an omitted path as empty', async () => {
  const { authorizer } = open(
    { allowed: true },
    { conditions: ["request.nonResourceAttributes.path == ''"] },
  );
  expect((await authorizer.authorize({ ...request, path: '' })).allowed).toBe(true);
});

it.each([
  'user',
  'groups[0]',
  'extra.a[0]',
  'nonResourceAttributes.verb',
  'resourceAttributes.fieldSelector.rawSelector',
  'resourceAttributes.labelSelector.requirements[0].operator',
])('a match condition knows that request.%s is a string', (path) => {
  expect(() => compileCondition(`request.${path}`)).toThrow('must evaluate to bool but got string');
});

it("the histograms have kube-apiserver's buckets", async () => {
  const metrics = new WebhookMetrics();
  metrics.recordCall('a', 'success', 0);
  metrics.recordMatch('a', true, 0);
  expect((await metrics.registry.metrics()).match(/(?<=le=")[^"]+/g).join(' ')).toBe(
    '0.005 0.01 0.025 0.05 0.1 0.25 0.5 1 2.5 5 10 +Inf 0.001 0.005 0.01 0.025 0.1 0.2 0.25 +Inf',
  );
});

it('a call is queued under the requester, also for the review of another user', async () => {
  const { authorizer, calls } = open({});
  await authorizer.authorize(request);
  await authorizer.authorize({ ...listRequest, fairnessKey: 'otto' });
  expect(calls.map(({ key }) => key)).toEqual(['anna', 'otto']);
});
