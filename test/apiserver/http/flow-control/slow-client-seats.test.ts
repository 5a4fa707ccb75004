// Tests the eviction of slow uploads when other requests are waiting for seats.
import { slowClientThresholdMs } from '../../../../apiserver/http/flow-control/slow-client-seats.ts';
import type { FlowController } from '../../../../apiserver/http/flow-control/controller.ts';
import type { Ticket } from '../../../../apiserver/http/flow-control/priority-level.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';
import { createDefaultController } from './default-controller.ts';

const pods = '/api/v1/namespaces/default/pods';
let fairness: FlowController;
let evicted: Ticket[];

beforeEach(() => {
  evicted = [];
  fairness = createDefaultController((_info, max) => Math.min(1_000, max));
});

const enter = (name: string, method: string, bodyBytes: number, atMs: number): Ticket => {
  const user = { name, uid: '', groups: ['system:authenticated'], extra: {} };
  const request = { user, info: parseRequestInfo(method, pods, ''), search: '', bodyBytes };
  return fairness.enter(request, atMs);
};

/** Starts an upload whose body never arrives. */
function upload(name: string, atMs = 0): Ticket {
  const ticket = enter(name, 'POST', 3_000_000, atMs);
  if (ticket.state === 'running')
    fairness.slowClients.add(ticket, atMs, () => {
      evicted.push(ticket);
      fairness.leave(ticket, atMs);
    });
  return ticket;
}

it('evicts slow uploads after one second, and only as many as needed', () => {
  for (let count = 0; count < 100; count++) upload('greedy');
  const list = enter('polite', 'GET', 0, 1);
  fairness.slowClients.evictFor(list, slowClientThresholdMs - 1);
  expect(list.state).toBe('waiting');
  fairness.slowClients.evictFor(list, slowClientThresholdMs);
  expect(list.state).toBe('running');
  expect(evicted).toHaveLength(1);
});

it('spares the oldest upload of each client, so that a slow link still makes progress', () => {
  const [, second] = [upload('anna'), upload('anna'), upload('anna')];
  for (let count = 0; count < 100; count++) enter('busy', 'GET', 0, 0);
  const list = enter('polite', 'GET', 0, 1);
  expect(list.state).toBe('waiting');
  for (const times of [1, 2]) fairness.slowClients.evictFor(list, times * slowClientThresholdMs);
  expect(evicted).toEqual([second]);
});

it('evicts only for a request at the head of its queue', () => {
  for (let count = 0; count < 100; count++) upload('greedy');
  const lists = Array.from({ length: 20 }, () => enter('polite', 'GET', 0, 1));
  const behind = lists.filter((list) => list.queue?.waiting[0] !== list);
  expect(behind.length).toBeGreaterThan(10);
  for (const list of behind) fairness.slowClients.evictFor(list, slowClientThresholdMs);
  expect(evicted).toEqual([]);
});

it('does not evict for the same client or for one that holds as many seats', () => {
  for (let count = 0; count < 50; count++) for (const name of ['anna', 'otto']) upload(name);
  const more = enter('anna', 'GET', 0, 1);
  expect(more.state).toBe('waiting');
  fairness.slowClients.evictFor(more, 10 * slowClientThresholdMs);
  expect(evicted).toEqual([]);
});

describe('a queued request of anna that needs two seats', () => {
  const level = { isBelowNominal: true };
  const ticketOf = (name, fields) => ({
    level,
    seats: 1,
    state: 'running',
    request: { user: { name, groups: [], extra: {} } },
    ...fields,
  });

  it.each([
    ['the oldest but one', { otto: 4 }, {}, ['otto 2', 'otto 1']],
    ['from the client with the most', { otto: 4, paul: 5, rita: 4 }, {}, ['paul 3', 'paul 2']],
    ['nothing from a client with as many', { otto: 3 }, {}, []],
    ['nothing if her own make up the difference', { otto: 4, anna: 2 }, {}, []],
    ['from a full level', { otto: 4 }, { level: {} }, ['otto 2', 'otto 1']],
    ['nothing from a level below its share', { otto: 4 }, { level: { ...level } }, []],
    ['nothing that is exempt', { otto: 4 }, { level: { isExempt: true } }, []],
    ['nothing that bypassed the pool', { otto: 4 }, { bypassesPool: true }, []],
    ['nothing that released its seats', { otto: 4 }, { state: 'over' }, []],
  ])('evicts %s', (_title, counts, fields, expected) => {
    const { slowClients } = fairness;
    const names = [];
    const endWait = slowClients.add(ticketOf('otto'), 0, () => names.push('ended'));
    endWait();
    for (const [name, count] of Object.entries(counts))
      for (let age = 0; age < count; age++)
        slowClients.add(ticketOf(name, fields), 10 - age, () => names.push(`${name} ${age}`));
    // A second call must not remove the wait that has taken the slot.
    endWait();
    const queued = ticketOf('anna', { seats: 2, state: 'waiting' });
    queued.queue = { waiting: [queued] };
    slowClients.evictFor(queued, 2000);
    expect(names).toEqual(expected);
  });
});
