// Tests RBAC rule matching and the privilege escalation check.
import type { Attributes } from '../../../../../apiserver/auth/authorization/authorizer.ts';
import { missingRules } from '../../../../../apiserver/auth/authorization/rbac/escalation-check.ts';
import {
  ruleAllows,
  readRules,
} from '../../../../../apiserver/auth/authorization/rbac/policy-rule.ts';
import type { JsonObject } from '../../../../../apiserver/apimachinery/kube-object.ts';
import { fullAuthority } from '../../../../../apiserver/auth/authorization/authorizer.ts';
import { runToCompletion } from '../../../../../runtime/scheduler/incremental.ts';

const user = { name: 'anna', uid: '', groups: [], extra: {} };
const rulesOf = (...rules: JsonObject[]) => readRules({ rules });

/**
 * Parses shorthand such as `get pods/log x` (core group), `list deployments.apps` or `get
 * /healthz`.
 */
function parseAttributes(text: string): Attributes {
  const [verb = '', what = '', name = ''] = text.split(' ');
  if (what.startsWith('/')) return { user, verb, resource: undefined, path: what };
  const [kind = '', subresource = ''] = what.split('/');
  const [plural = '', ...group] = kind.split('.');
  const about = { group: group.join('.'), version: 'v1', plural, subresource };
  return { user, verb, resource: { ...about, namespace: 'default', name }, path: '' };
}

describe('a rule', () => {
  it.each([
    [{ verbs: ['get'], apiGroups: [''], resources: ['pods'] }, 'get pods a', 'get pods/log a'],
    [
      { verbs: ['get'], apiGroups: [''], resources: ['pods'] },
      'get pods',
      'get pods.metrics.k8s.io',
    ],
    [
      { verbs: ['*'], apiGroups: ['*'], resources: ['*/scale'] },
      'patch deployments.apps/scale a',
      'patch deployments.apps a',
    ],
    [
      { verbs: ['*'], apiGroups: ['apps'], resources: ['*'] },
      'patch deployments.apps/scale a',
      'get /apis/apps',
    ],
    [
      { verbs: ['get'], apiGroups: [''], resources: ['pods'], resourceNames: ['a'] },
      'get pods a',
      'get pods b',
    ],
    [
      { verbs: ['create'], apiGroups: [''], resources: ['pods'], resourceNames: [] },
      'create pods',
      'list pods',
    ],
    [{ verbs: ['get'], nonResourceURLs: ['/logs', '/logs/*'] }, 'get /logs/a/b', 'get /logsx'],
    [{ verbs: ['get'], nonResourceURLs: ['*'] }, 'get /metrics', 'post /metrics'],
  ])('%j allows `%s` and not `%s`', (rule, allowed, denied) => {
    const [read] = rulesOf(rule);
    expect([allowed, denied].map((text) => ruleAllows(read!, parseAttributes(text)))).toEqual([
      true,
      false,
    ]);
  });
});

describe('rules', () => {
  const pods = { verbs: ['get'], apiGroups: [''], resources: ['pods'] };
  const all = { ...pods, resourceNames: [], nonResourceURLs: [] };

  it('that differ only in resourceNames are merged', () => {
    const named = Array.from({ length: 1_000 }, (_, i) => ({ ...pods, resourceNames: [`p${i}`] }));
    const other = { ...pods, verbs: ['list'] };
    const read = rulesOf(...named, other);
    expect(read.map(({ resourceNames }) => resourceNames.length)).toEqual([1_000, 0]);
    expect(rulesOf(...named, pods)).toEqual([all]);
    expect(rulesOf(pods, ...named)).toEqual([all]);
  });
});

describe('the escalation check', () => {
  const missing = (held: JsonObject[], granted: JsonObject[]): readonly string[] => {
    const steps = missingRules(user, rulesOf(...held), rulesOf(...granted));
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
    }
  };
  const pods = { verbs: ['get', 'list'], apiGroups: [''], resources: ['pods'] };
  const all = { verbs: ['*'], apiGroups: ['*'], resources: ['*'] };

  it('accepts permissions that are held through one rule, several rules or a wildcard', () => {
    expect(missing([all], [pods, all])).toEqual([]);
    expect(
      missing(
        [
          { ...pods, verbs: ['get'] },
          { ...pods, verbs: ['list'] },
        ],
        [pods],
      ),
    ).toEqual([]);
    expect(missing([pods], [all])).toEqual(['{APIGroups:["*"], Resources:["*"], Verbs:["*"]}']);
  });

  it.each([
    ['pods', 'pods/'],
    ['pods/log', 'pods/log/x'],
  ])('does not treat %s as covering %s', (held, granted) => {
    const [own, other] = [
      { ...pods, resources: [held] },
      { ...pods, resources: [granted] },
    ];
    expect(missing([own], [other])).toHaveLength(1);
    expect(missing([other], [other])).toEqual([]);
  });

  it('reports only the permissions that are missing', () => {
    expect(
      missing([{ ...pods, verbs: ['get'] }], [{ ...pods, resources: ['pods', 'nodes'] }]),
    ).toEqual([
      '{APIGroups:[""], Resources:["nodes"], Verbs:["get" "list"]}',
      '{APIGroups:[""], Resources:["pods"], Verbs:["list"]}',
    ]);
  });

  it('covers a resource name by a rule without names, but not by a rule for another name', () => {
    const named = { ...pods, resourceNames: ['a'] };
    expect(missing([pods], [named])).toEqual([]);
    expect(missing([named], [pods])).toHaveLength(1);
    expect(missing([{ ...named, resourceNames: ['b'] }], [named])).toEqual([
      '{APIGroups:[""], Resources:["pods"], ResourceNames:["a"], Verbs:["get" "list"]}',
    ]);
  });

  it('does not treat the empty resource name as covering all names', () => {
    expect(missing([{ ...pods, resourceNames: [''] }], [pods])).toHaveLength(1);
  });

  it('rejects a rule with too many combinations in bounded time', () => {
    const many = (word: string): string[] => Array.from({ length: 2_000 }, (_, i) => `${word}${i}`);
    const huge = { verbs: many('v'), apiGroups: many('g'), resources: many('r') };
    const halves = [many('v').slice(0, 1_000), many('v').slice(1_000)];
    const held = halves.map((verbs) => ({ ...huge, verbs }));
    expect(missing(held, [huge])).toEqual(['more than can be checked one by one']);
    expect(missing([], [huge]).length).toBeLessThan(1_100);
  });

  it('bounds the length of its report for very long names', () => {
    const long = 'a'.repeat(1_000_000);
    const many = Array.from({ length: 900 }, (_, i) => `r${i}`);
    const textOf = (granted: JsonObject): string => missing([pods], [granted]).join('\n');
    expect(textOf({ ...pods, apiGroups: [long], resources: many }).length).toBeLessThan(200);
    expect(textOf({ ...pods, verbs: many, resourceNames: [long] }).length).toBeLessThan(200);
    const longest = { ...pods, resources: many, resourceNames: ['a'.repeat(4_000)] };
    expect(textOf(longest).length).toBeLessThan(150_000);
    expect(missing([all], [{ ...pods, resourceNames: [long] }])).toEqual([]);
  });

  it('handles a rule with 100,000 verbs in linear time', () => {
    const verbs = Array.from({ length: 99_999 }, (_, i) => `v${i}`);
    expect(missing([pods], [{ ...pods, verbs }]).join().length).toBeLessThan(250_000);
  });

  it('yields often when it compares against many held rules', () => {
    const held = Array.from({ length: 1_000 }, (_, i) => ({ ...pods, apiGroups: ['', `g${i}`] }));
    const granted = {
      ...pods,
      verbs: Array.from({ length: 90_000 }, () => 'get'),
      resources: ['x'],
    };
    const steps = missingRules(user, rulesOf(...held), rulesOf(granted));
    let count = 0;
    while (steps.next().done !== true) count++;
    expect(count).toBeGreaterThan(500);
  });
});

it('readRules merges rules that are not adjacent, keeps similar ones apart and skips wrong types', () => {
  const named = (name, ...verbs) => ({ verbs, resourceNames: [name] });
  expect(
    rulesOf(named('x', 'a'), null, named('x', 'a', 'b'), named('y', 'a', 1), named('y', 'a,b')),
  ).toMatchObject([
    { verbs: ['a'], resourceNames: ['x', 'y'] },
    named('x', 'a', 'b'),
    named('y', 'a,b'),
  ]);
});

it('a long list of names allows exactly its entries', () => {
  const [rule] = rulesOf({
    verbs: ['get'],
    apiGroups: [''],
    resources: ['pods'],
    resourceNames: [...'abcdefghijklmnopq'],
  });
  expect(['q', 'r'].map((name) => ruleAllows(rule, parseAttributes(`get pods ${name}`)))).toEqual([
    true,
    false,
  ]);
});

it.each([
  [16, 256, 1],
  [17, 1, 0],
  [1, 257, 0],
])(
  'a list of %i names is scanned for a name of length %i, %i times',
  (count, length, scanCount) => {
    const name = 'a'.repeat(length);
    const resourceNames = Array(count).fill(name);
    const scan = jest.spyOn(resourceNames, 'includes');
    expect(
      ruleAllows({ ...fullAuthority[0], resourceNames }, parseAttributes(`get pods ${name}`)),
    ).toBe(true);
    expect(scan).toHaveBeenCalledTimes(scanCount);
  },
);

it.each([
  [100_000, '{NonResourceURLs'],
  [100_001, 'more than can be checked'],
])('the escalation check of %i permissions reports %s', (count, expected) => {
  const requested = rulesOf({
    verbs: [...Array(count - 1).fill('get'), 'put'],
    nonResourceURLs: ['/a'],
  });
  expect(
    runToCompletion(
      missingRules(user, rulesOf({ verbs: ['get'], nonResourceURLs: ['/a'] }), requested),
    ),
  ).toEqual([expect.stringContaining(expected)]);
});
