// Tests how the APF filter acquires and releases seats and tracks in-flight requests.
import { IncomingMessage, ServerResponse } from 'node:http';
import { Socket } from 'node:net';
import { beforeEach, expect, it } from '@jest/globals';
import { Fairness } from '../../../../apiserver/http/flow-control/controller.js';
import { defaultFlowControl } from '../../../../apiserver/kinds/flowcontrol/bootstrap-config.js';
import { Call } from '../../../../apiserver/http/request-context.js';
import { takeSeat } from '../../../../apiserver/http/filters/priority-and-fairness.js';
import { parseRequestInfo } from '../../../../apiserver/http/filters/request-info.js';
import { RequestMetrics } from '../../../../apiserver/http/filters/request-metrics.js';
import { SteppedClock } from '../../../support/stepped-clock.js';

let fairness: Fairness;
let metrics: RequestMetrics;
beforeEach(() => {
  metrics = new RequestMetrics();
  fairness = new Fairness({
    ...{ readingMax: 1, writingMax: 1, isFair: false, standing: [], away: () => 0 },
    known: { objects: () => 0, watchers: () => 0 },
  });
});

const ask = (clock = new SteppedClock(0), name = 'anna'): Call => {
  const request = new IncomingMessage(new Socket());
  request.url = '/version';
  const call = new Call(request, new ServerResponse(request), clock);
  call.user = { name, uid: '', groups: ['system:authenticated'], extra: {} };
  return call;
};

it('does not leak a seat when the client disconnects during authentication', () => {
  const call = ask();
  call.response.emit('close');
  void takeSeat(fairness, metrics, 1000)(call);
  call.endWork();
  expect(metrics.inFlight).toEqual({ readOnly: 0, mutating: 0 });
  expect(fairness.open).toEqual([]);
});

it('holds the seat of a disconnected client until its handler finishes', () => {
  const call = ask();
  void takeSeat(fairness, metrics, 1000)(call);
  call.response.emit('close');
  expect(metrics.inFlight.readOnly).toBe(1);
  expect(fairness.open).toHaveLength(1);
  call.endWork();
  expect(metrics.inFlight.readOnly).toBe(0);
  expect(fairness.open).toEqual([]);
});

it('seats a queued request once slow clients have held their seats for a second', async () => {
  fairness = new Fairness({
    ...{ readingMax: 400, writingMax: 200, isFair: true, away: () => 0 },
    standing: defaultFlowControl(''),
    // Make each list take several seats, because a one-seat request would be dispatched anyway.
    known: { objects: () => 300, watchers: () => 0 },
  });
  const clock = new SteppedClock(0);
  const takes = takeSeat(fairness, metrics, 60_000);
  const enter = async (call: Call): Promise<void> => {
    call.info = parseRequestInfo('GET', '/api/v1/pods', '');
    await takes(call);
  };
  const greedy = Array.from({ length: 300 }, () => ask(clock, 'greedy'));
  for (const call of greedy) enter(call).catch(() => undefined);
  const polite = [ask(clock, 'polite'), ask(clock, 'polite')];
  const seats = polite.map(enter);
  expect(polite.map(({ ticket }) => ticket?.state)).toEqual(['waiting', 'waiting']);
  clock.advance(500);
  for (const call of greedy) call.arrives?.(() => call.response.emit('close'));
  for (const call of greedy) call.endWork();
  clock.advance(1_500);
  expect(polite.map(({ ticket }) => ticket?.state)).toEqual(['running', 'running']);
  await Promise.all(seats);
});
