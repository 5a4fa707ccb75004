// Tests how the APF filter acquires and releases seats and tracks in-flight requests.
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { FlowController } from '../../../../apiserver/http/flow-control/controller.ts';
import { RequestContext } from '../../../../apiserver/http/request-context.ts';
import { priorityAndFairness } from '../../../../apiserver/http/filters/priority-and-fairness.ts';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.ts';
import { ResourceRegistry } from '../../../../apiserver/kinds/resource-registry.ts';
import { RequestMetrics } from '../../../../apiserver/http/filters/request-metrics.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { Memory } from '../../../../runtime/memory/memory.ts';
import { createDefaultController } from '../flow-control/default-controller.ts';

let fairness: FlowController;
let metrics: RequestMetrics;
beforeEach(() => {
  metrics = new RequestMetrics(new ResourceRegistry([]));
  fairness = new FlowController({
    maxReadOnlyInFlight: 1,
    maxMutatingInFlight: 1,
    isApfEnabled: false,
    bootstrap: [],
    pendingExternalCalls: () => 0,
    workStats: { objects: () => 0, watchers: () => 0 },
  });
});

const newRequest = (clock = new SteppedClock(0), name = 'anna'): RequestContext => {
  const request = new IncomingMessage(new Socket());
  request.url = '/version';
  const context = new RequestContext(request, new ServerResponse(request), clock, new Memory());
  context.user = { name, uid: '', groups: ['system:authenticated'], extra: {} };
  return context;
};

it('does not leak a seat when the client disconnects during authentication', () => {
  const context = newRequest();
  context.response.emit('close');
  void priorityAndFairness(fairness, metrics, 1000)(context);
  context.endWork();
  expect(metrics.inFlight).toEqual({ readOnly: 0, mutating: 0 });
  expect(fairness.tickets).toEqual([]);
});

it('holds the seat of a disconnected client until its handler finishes', () => {
  const context = newRequest();
  void priorityAndFairness(fairness, metrics, 1000)(context);
  context.response.emit('close');
  expect(metrics.inFlight.readOnly).toBe(1);
  expect(fairness.tickets).toHaveLength(1);
  context.endWork();
  expect(metrics.inFlight.readOnly).toBe(0);
  expect(fairness.tickets).toEqual([]);
});

it.each([
  [true, 1],
  [false, 7],
])(
  'a short body without a declared size (it has arrived: %s) takes %i seats',
  (complete, seats) => {
    fairness = createDefaultController(() => 0);
    const context = newRequest();
    context.info = parseRequestInfo('POST', '/api/v1/namespaces/a/pods', '');
    Object.assign(context.request, { headers: { 'transfer-encoding': 'chunked' }, complete });
    context.request.push('{}');
    void priorityAndFairness(fairness, metrics, 1000)(context);
    expect(context.ticket?.seats).toBe(seats);
  },
);

it('seats a queued request once slow clients have held their seats for a second', async () => {
  // Make each list take several seats, because a one-seat request would be dispatched anyway.
  fairness = createDefaultController(() => 300);
  const clock = new SteppedClock(0);
  const filter = priorityAndFairness(fairness, metrics, 60_000);
  const enter = async (context: RequestContext): Promise<void> => {
    context.info = parseRequestInfo('GET', '/api/v1/pods', '');
    await filter(context);
  };
  const greedy = Array.from({ length: 300 }, () => newRequest(clock, 'greedy'));
  for (const context of greedy) enter(context).catch(() => undefined);
  const polite = [newRequest(clock, 'polite'), newRequest(clock, 'polite')];
  const seats = polite.map(enter);
  expect(polite.map(({ ticket }) => ticket?.state)).toEqual(['waiting', 'waiting']);
  clock.advance(500);
  for (const context of greedy) context.beginClientWait?.(() => context.response.emit('close'));
  for (const context of greedy) context.endWork();
  clock.advance(1_500);
  expect(polite.map(({ ticket }) => ticket?.state)).toEqual(['running', 'running']);
  await Promise.all(seats);
});

it.each([
  [false, 'over'],
  [true, 'running'],
])(
  'if the level has a borrowing limit (%s), the ticket of a forwarded request is %s',
  (isStrict, state) => {
    for (const level of fairness.levels) level.limits = { ...level.limits, isStrict };
    const context = newRequest();
    void priorityAndFairness(fairness, metrics, 1000)(context);
    context.releaseSeats?.();
    expect(context.ticket.state).toBe(state);
  },
);

describe('with one seat and one place in the queue', () => {
  const tooMany = 'Too many requests, please try again later.';
  let clock, filter;
  beforeEach(() => {
    clock = new SteppedClock(0);
    filter = priorityAndFairness(fairness, metrics, 60_000);
    for (const level of fairness.levels)
      level.shape = { queues: 1, handSize: 1, maxQueueLength: 1 };
  });
  function send(fields = {}) {
    const info = parseRequestInfo('POST', '/api/v1/nodes', '');
    const context = Object.assign(newRequest(clock), { info }, fields);
    return { context, admitted: filter(context) };
  }
  function finish({ context }) {
    context.response.emit('close');
    context.endWork();
  }

  it('rejects a third request, and runs the second without a deadline after the first', async () => {
    const [first, second] = [send(), send()];
    expect(first.admitted).toBeUndefined();
    expect(send).toThrow(tooMany);
    expect([metrics.inFlight.mutating, metrics.rejected.mutating]).toEqual([1, 1]);
    finish(first);
    await second.admitted;
    clock.advance(60_000);
    expect([second.context.ticket.state, metrics.inFlight.mutating]).toEqual(['running', 1]);
  });

  it.each([
    [undefined, 15_000],
    [8000, 2000],
    [120_000, 15_000],
  ])('a request with the timeout %s waits for %i ms', async (timeoutMs, waitMs) => {
    send();
    const { context, admitted } = send({ timeoutMs });
    const rejection = admitted.catch((error) => error);
    clock.advance(waitMs - 1);
    expect(context.ticket.state).toBe('waiting');
    clock.advance(1);
    expect(context.ticket.flow.counts.rejected['time-out']).toBe(1);
    expect(await rejection).toMatchObject({ code: 429, message: tooMany });
  });

  it('a client that disconnects leaves the queue', () => {
    send();
    const { context } = send();
    context.beginWork();
    context.response.emit('close');
    expect(context.ticket.flow.counts.rejected.cancelled).toBe(1);
    clock.advance(60_000);
    expect([metrics.inFlight.mutating, metrics.rejected.mutating]).toEqual([1, 0]);
  });

  it.each([
    ['watch=1', 'over', 0],
    ['', 'running', 1],
  ])(
    'once the response to a list with "%s" starts, its ticket is %s',
    (search, state, inFlight) => {
      const { context } = send({ info: parseRequestInfo('GET', '/api/v1/pods', search) });
      expect(context.ticket.state).toBe('running');
      context.setReply({ code: 200 });
      expect([context.ticket.state, metrics.inFlight.readOnly]).toEqual([state, inFlight]);
    },
  );

  it('an exec needs no seat', () => {
    send({ info: parseRequestInfo('POST', '/api/v1/namespaces/a/pods/p/exec', '') });
    expect(fairness.tickets).toEqual([]);
  });
});
