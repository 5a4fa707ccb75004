// The writes of quotas that are committed together with an object.
import {
  isResourceQuota,
  quotaPrecondition,
  quotaUsageHook,
} from '../../../../../apiserver/admission/plugins/resource-quota/usage-tracker.ts';
import { builtInRegistry } from '../admit.ts';
import { SteppedClock } from '../../../../support/clocks/stepped-clock.ts';

const quotaOf = (used, spec) => ({ spec: { hard: used, ...spec }, status: { used } });
const podOf = (memory) => ({
  kind: 'Pod',
  metadata: {},
  spec: { containers: [{ resources: { requests: { memory } } }] },
});
const range = { prefix: 'quotas/shop/', revision: 9 };

function track(quotas, { plural = 'pods', key, ...write }) {
  const entries = quotas.map((quota, index) => {
    const read = () => structuredClone({ metadata: {}, ...quota });
    return { key: `q${index}`, revision: 5, read, parse: read };
  });
  const cache = {
    kind: { prefix: 'quotas/', codec: { encode: ({ status }) => status.used } },
    revision: 9,
    ready: () => undefined,
    all: () => entries,
  };
  const hook = quotaUsageHook(builtInRegistry.find('', 'v1', plural), {
    resources: builtInRegistry,
    caches: { for: () => cache },
    clock: new SteppedClock(),
  });
  return hook?.({
    location: { namespace: 'shop', key },
    preconditions: [{}, quotaPrecondition(range, false)],
    ...write,
  });
}

describe('quotaUsageHook', () => {
  it.each([
    ['0', undefined, '1Ki', '1Ki'],
    ['1Ki', undefined, '1024', '2Ki'],
    ['3Ki', '1Ki', '2Ki', '4Ki'],
    ['3Ki', '1Ki', undefined, '2Ki'],
    ['1Ki', '2Ki', undefined, '0'],
  ])('with %s used, counts a change from %s to %s as %s', (used, before, after, memory) => {
    const others = { secrets: '1', cpu: '1' };
    expect(
      track([quotaOf({ memory: used, ...others }), quotaOf(others)], {
        before: before && podOf(before),
        after: after && podOf(after),
      }),
    ).toMatchObject({
      conditions: [range, { key: 'q0', revision: 5 }],
      extraOps: [{ type: 'put', value: { memory, ...others } }],
      keepsObject: true,
      isRepairable: true,
      lockKey: range.prefix,
    });
  });

  it('rewrites a quota that is not counted yet, which invalidates a count in progress', () => {
    expect(
      track([quotaOf({}, { hard: { pods: '1' } })], { after: podOf('1') }).extraOps.map(
        ({ value }) => value,
      ),
    ).toEqual([{}]);
  });

  it.each([
    ['there is none', [], {}],
    ['the Pod is out of scope', [quotaOf({ pods: '1' }, { scopes: ['BestEffort'] })], {}],
    [
      'it is the written object',
      [quotaOf({ resourcequotas: '1' })],
      { plural: 'resourcequotas', key: 'q0' },
    ],
  ])('neither writes nor locks a quota if %s', (_, quotas, write) => {
    const { conditions, extraOps, keepsObject, lockKey } = track(quotas, {
      after: podOf('1'),
      ...write,
    });
    expect([conditions, extraOps, keepsObject, lockKey]).toEqual([[range], [], true, undefined]);
  });

  it.each([
    { plural: 'nodes' },
    { plural: 'events' },
    { plural: 'secrets', before: {} },
    { preconditions: [{}, quotaPrecondition(range, true)] },
  ])('adds no precondition for %j', (write) => {
    expect(track([], { after: {}, ...write })).toBeUndefined();
  });

  it.each(['before', 'after'])(
    'updates at most 64 quotas for a Secret that exists only %s the write',
    (side) => {
      expect(
        track(Array(65).fill(quotaOf({ secrets: '1' })), { plural: 'secrets', [side]: {} })
          .extraOps,
      ).toHaveLength(64);
    },
  );
});

it.each([
  ['', 'resourcequotas', true],
  ['example.com', 'resourcequotas', false],
  ['', 'pods', false],
])('isResourceQuota of the group %j and %s is %s', (group, plural, expected) => {
  expect(isResourceQuota({ group, plural })).toBe(expected);
});
