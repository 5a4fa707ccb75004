// Tests APF request classification, seat allocation and dispatch order.
import { bootstrapFlowControlObjects } from '../../../../apiserver/kinds/flowcontrol/bootstrap-config.ts';
import {
  FlowController,
  type FlowControllerDeps,
} from '../../../../apiserver/http/flow-control/controller.ts';
import { dealHand } from '../../../../apiserver/http/flow-control/shuffle-sharding.ts';
import type { Ticket } from '../../../../apiserver/http/flow-control/priority-level.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';

const defaultObjects = bootstrapFlowControlObjects('');
let stored: number;
let away: number;
const open = (overrides: Partial<FlowControllerDeps> = {}): FlowController =>
  new FlowController({
    maxReadOnlyInFlight: 400,
    maxMutatingInFlight: 200,
    isApfEnabled: true,
    bootstrap: defaultObjects,
    pendingExternalCalls: () => away,
    workStats: { objects: (_info, max) => Math.min(stored, max), watchers: () => 0 },
    ...overrides,
  });

beforeEach(() => {
  stored = 0;
  away = 0;
});

const pods = '/api/v1/namespaces/default/pods';
const requestBy = (
  name: string,
  path = `${pods}/a`,
  groups: readonly string[] = [],
  method = 'GET',
) => ({
  user: { name, uid: '', groups: [...groups, 'system:authenticated'], extra: {} },
  info: parseRequestInfo(method, path, ''),
  search: '',
  bodyBytes: 0,
});
const classification = ({ flow, level }: Ticket): string => `${flow.schema.name} > ${level.name}`;

describe('classifies a request into FlowSchema > priority level', () => {
  const nodes = ['system:nodes'];
  const account = 'system:serviceaccount:kube-system:x';
  const accounts = ['system:serviceaccounts'];
  const lease = '/apis/coordination.k8s.io/v1/namespaces/default/leases/a';
  it.each([
    ['exempt > exempt', requestBy('root', pods, ['system:masters'])],
    ['probes > exempt', requestBy('anna', '/readyz')],
    ['probes > exempt', requestBy('anna', '/readyz/ping')],
    ['global-default > global-default', requestBy('anna', '/version')],
    ['global-default > global-default', requestBy('anna')],
    ['system-leader-election > leader-election', requestBy(account, lease, accounts)],
    ['kube-system-service-accounts > workload-high', requestBy(account, pods, accounts)],
    ['service-accounts > workload-low', requestBy('system:serviceaccount:a:x', pods, accounts)],
    ['system-node-high > node-high', requestBy('system:node:a', '/api/v1/nodes/a/status', nodes)],
    ['system-nodes > system', requestBy('system:node:a', pods, nodes)],
  ])('%s', (expected, request) => {
    expect(classification(open().enter(request, 0))).toBe(expected);
  });
});

it('computes the same seat limits as kube-apiserver', () => {
  const limits = open().levels.map(({ name, limits: { nominal, lower } }) => [
    name,
    nominal,
    lower,
  ]);
  expect(Object.fromEntries(limits.map(([name, ...seats]) => [name, seats]))).toEqual({
    exempt: [0, 0],
    'catch-all': [13, 13],
    'global-default': [49, 24],
    'leader-election': [25, 25],
    'node-high': [98, 73],
    system: [74, 50],
    'workload-high': [98, 49],
    'workload-low': [245, 24],
  });
});

describe('a flow with many requests', () => {
  const lists = (fairness: FlowController, count: number): Ticket[] =>
    Array.from({ length: count }, () => fairness.enter(requestBy('greedy', pods), 0));

  it('is queued and then rejected, while another flow is served', () => {
    stored = 10_000;
    const fairness = open();
    const states = lists(fairness, 500).map(({ state }) => state);
    expect(states.filter((state) => state === 'waiting')).toHaveLength(300);
    expect(states.at(-1)).toBe('over');
    expect(fairness.enter(requestBy('polite'), 0).state).toBe('running');
  });

  it('yields the next free seat to another flow', () => {
    stored = 10_000;
    const fairness = open();
    const tickets = lists(fairness, 300);
    const other = fairness.enter(requestBy('polite', pods), 1);
    expect(other.state).toBe('waiting');
    // After these requests finish, the greedy flow has used more seat time.
    for (const ticket of tickets.filter(({ state }) => state === 'running').slice(0, 2))
      fairness.leave(ticket, 100);
    expect(other.state).toBe('running');
  });

  it('is charged for its running requests, so a flow of short requests goes first', () => {
    stored = 10_000;
    const fairness = open();
    const [first] = lists(fairness, 300);
    for (let at = 0; at < 900; at += 3)
      fairness.leave(fairness.enter(requestBy('busy'), at), at + 3);
    const other = fairness.enter(requestBy('busy', pods), 1_000);
    expect(other.state).toBe('waiting');
    fairness.leave(first!, 1_000); // Safe because the list is not empty.
    expect(other.state).toBe('running');
  });

  it('returns the seats that its priority level borrowed', () => {
    const fairness = open();
    const own = ['system:serviceaccounts'];
    const enterAsServiceAccount = (at: number) =>
      fairness.enter(requestBy('system:serviceaccount:a:x', pods, own), at);
    const greedy = Array.from({ length: 600 }, () => fairness.enter(requestBy('greedy'), 0));
    const running = greedy.filter(({ state }) => state === 'running');
    expect(running.length).toBeGreaterThan(49);
    const others = Array.from({ length: 100 }, () => enterAsServiceAccount(1));
    const waiting = others.filter(({ state }) => state === 'waiting');
    expect(waiting.length).toBeGreaterThan(0);
    for (const ticket of running.slice(0, waiting.length)) fairness.leave(ticket, 2);
    expect(waiting.every(({ state }) => state === 'running')).toBe(true);
  });
});

it('a deleted priority level reserves no seats, even with a request still running', async () => {
  const fixture = await new RestFixture().open();
  const group = 'flowcontrol.apiserver.k8s.io';
  const levels = { group, resource: 'prioritylevelconfigurations' };
  const limited = { nominalConcurrencyShares: 10_000, limitResponse: { type: 'Reject' } };
  const wide = { metadata: { name: 'wide' }, spec: { type: 'Limited', limited } };
  const subjects = [{ kind: 'User', user: { name: 'otto' } }];
  const resourceRules = [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] }];
  const spec = {
    priorityLevelConfiguration: { name: 'wide' },
    rules: [{ subjects, resourceRules }],
  };
  await fixture.create({ ...levels, body: wide });
  for (const body of defaultObjects.filter(({ kind }) => kind === 'PriorityLevelConfiguration'))
    await fixture.create({ ...levels, body });
  await fixture.create({
    group,
    resource: 'flowschemas',
    body: { metadata: { name: 'otto' }, spec },
  });
  const fairness = open();
  const { resources, caches } = fixture.deps;
  fairness.watchConfig({ resources, caches, signal: fixture.signal });
  const levelOfNext = async (levelName: string): Promise<Ticket> => {
    for (;;) {
      const ticket = fairness.enter(requestBy('otto'), 0);
      if (ticket.level.name === levelName) return ticket;
      fairness.leave(ticket, 0);
      await new Promise((resolve) => setImmediate(resolve));
    }
  };
  const draining = await levelOfNext('wide');
  const enterAsRoot = () => fairness.enter(requestBy('root', pods, ['system:masters']), 0);
  const { counts } = enterAsRoot().flow;
  await fixture.handle('delete', { ...levels, name: 'wide' });
  await levelOfNext('catch-all');
  const others = Array.from({ length: 200 }, () => fairness.enter(requestBy('anna'), 0));
  expect(others.filter(({ state }) => state === 'running')).toHaveLength(200);
  expect(fairness.levels.filter(({ isQuiescing }) => isQuiescing)).toEqual([draining.level]);
  expect(enterAsRoot().flow.counts).toBe(counts);

  fairness.leave(draining, 0);
  await fixture.create({ ...levels, body: wide });
  expect((await levelOfNext('wide')).level.isQuiescing).toBe(false);
  expect(fairness.levels).not.toContain(draining.level);
  await fixture.close();
});

it('a request that waits for a webhook lends its seat to others', () => {
  const fairness = open({ maxReadOnlyInFlight: 1, maxMutatingInFlight: 1, isApfEnabled: false });
  const write = () => fairness.enter(requestBy('anna', pods, [], 'POST'), 0).state;
  expect([write(), write()]).toEqual(['running', 'over']);
  away = 1;
  expect(write()).toBe('running');
});

it.each([
  ['catch-all', 0, 13, 'over'],
  ['catch-all', 100, 26, 'over'],
  ['global-default', 0, 49, 'waiting'],
])(
  '%s with a borrowing limit of %i runs %i requests, even if they wait for webhooks',
  (name, percent, seats, excessState) => {
    const bootstrap = structuredClone(defaultObjects);
    const named = (kind, wanted) =>
      bootstrap.find((it) => it.kind === kind && it.metadata.name === wanted);
    named('PriorityLevelConfiguration', name).spec.limited.borrowingLimitPercent = percent;
    named('FlowSchema', 'global-default').spec.priorityLevelConfiguration.name = name;
    const fairness = open({ bootstrap });
    const write = (user) => fairness.enter(requestBy(user, pods, [], 'POST'), 0).state;
    for (away = 0; away < seats; away++) expect(write('anna')).toBe('running');
    expect([write('anna'), write('otto')]).toEqual([excessState, excessState]);
  },
);

it('without APF, concurrent bodies of unknown length are not rejected', () => {
  const fairness = open({ isApfEnabled: false });
  const request = { ...requestBy('anna', pods, [], 'POST'), bodyBytes: undefined };
  const states = Array.from({ length: 200 }, () => fairness.enter(request, 0).state);
  expect(new Set(states)).toEqual(new Set(['running']));
});

it('shuffle sharding deals distinct queues, deterministically for each flow', () => {
  const hand = dealHand('global-default\0anna', 128, 6);
  expect(new Set(hand).size).toBe(6);
  expect(hand.every((queue) => queue >= 0 && queue < 128)).toBe(true);
  expect(dealHand('global-default\0anna', 128, 6)).toEqual(hand);
  expect(dealHand('global-default\0otto', 128, 6)).not.toEqual(hand);
  expect([...dealHand('all', 5, 5)].sort()).toEqual([0, 1, 2, 3, 4]);
});

it('shuffle sharding deals every possible hand', () => {
  const hands = Array.from({ length: 1000 }, (_, flow) => dealHand(`user-${flow}`, 5, 3).join());
  expect(new Set(hands).size).toBe(5 * 4 * 3);
});

it.each([
  ['system:masters', 'global-default'],
  ['system:nodes', 'system'],
])('constrained impersonation of a member of %s uses the level %s', (group, expected) => {
  const request = requestBy('target', pods, [group]);
  request.user.impersonation = { sender: requestBy('anna').user };
  expect(open().enter(request, 0).level.name).toBe(expected);
});

it('a request that matches no FlowSchema uses catch-all', () => {
  const request = { ...requestBy('anna'), user: { name: 'anna', groups: [] } };
  const ticket = open().enter(request, 0);
  expect([classification(ticket), ticket.flow.distinguisher]).toEqual([
    'catch-all > catch-all',
    '',
  ]);
});

it('webhook calls free at most four times the mutating limit', () => {
  const fairness = open({ maxMutatingInFlight: 2, isApfEnabled: false });
  away = 100;
  for (let count = 0; count < 20; count++) fairness.enter(requestBy('anna', pods, [], 'POST'), 0);
  expect(fairness.tickets).toHaveLength(2 + 8);
});

it('leaving twice does not remove another request', () => {
  const fairness = open();
  const first = fairness.enter(requestBy('anna'), 0);
  fairness.leave(first, 0);
  const second = fairness.enter(requestBy('anna'), 0);
  fairness.leave(first, 0);
  expect(fairness.tickets).toEqual([second]);
  expect(second.flow).toBe(first.flow);
});
