// Tests which requests of a busy server are recorded for the console.
import { Recorder } from '../../console/recorder.ts';
import { RequestSampler } from '../../console/request-sampler.ts';
import type { ConsoleEvent } from '../../console/events.ts';
import { Trace } from '../../store/index.ts';
import { configmap, configmaps, TestServer } from '../support/servers/running-server.ts';
import { ManualClock } from '../store/state/manual-clock.ts';

let server: TestServer;
beforeAll(async () => {
  server = await TestServer.start();
});
afterAll(() => server.stop());

function startRecorder(): {
  clock: ManualClock;
  trace: Trace;
  events: ConsoleEvent[];
  stop: () => void;
} {
  const clock = new ManualClock();
  const trace = new Trace(clock);
  const events: ConsoleEvent[] = [];
  const recorder = new Recorder(
    { name: 'one', clock, trace, node: undefined, faultInjector: undefined, nameOf: String },
    (some) => {
      events.push(...some);
    },
  );
  return {
    clock,
    trace,
    events,
    stop() {
      recorder.stop();
    },
  };
}

const receiveRequest = (
  trace: Trace,
  id: string,
  userAgent = 'controller',
  search = '',
): boolean | undefined =>
  trace.mark?.('received', { id, method: 'GET', path: '/api/v1/pods', search, userAgent });

it('the times of events follow Unix time after a suspension, but never go back', () => {
  let nowMs = 1_000;
  const clock = { now: () => nowMs, monotonic: () => 0, after: () => () => undefined };
  const trace = new Trace(clock);
  const times: number[] = [];
  const recorder = new Recorder(
    { name: 'one', clock, trace, node: undefined, faultInjector: undefined, nameOf: String },
    (events) => times.push(...events.map(({ at }) => at)),
  );
  for (nowMs of [1_000, 61_000, 30_000]) receiveRequest(trace, String(nowMs));
  recorder.stop();
  expect(times).toEqual([1_000, 61_000, 61_000]);
});

it('records 50 requests per second in detail and only counts the rest', () => {
  const { clock, trace, events, stop } = startRecorder();
  clock.advance(1_000);
  const sampled = Array.from({ length: 200 }, (_, index) => receiveRequest(trace, `r${index}`));
  expect(sampled.filter((isFollowed) => isFollowed === true)).toHaveLength(50);
  clock.advance(1_000);
  receiveRequest(trace, 'next');
  clock.advance(100);
  expect(events.filter(({ type }) => type === 'request')).toHaveLength(51);
  expect(events.find(({ type }) => type === 'rate')).toMatchObject({ requests: 200, sampled: 50 });
  stop();
  expect(trace.mark).toBeUndefined();
});

it('reports no rate for a few watches, or for a burst that is long over', () => {
  const rates = [];
  const sampler = new RequestSampler((rate) => rates.push(rate));
  const request = { method: 'GET', search: '', userAgent: 'curl' };
  sampler.sample({ ...request, search: 'watch=1', atMs: 1_000 });
  for (let n = 0; n < 200; n++) sampler.sample({ ...request, atMs: 2_500 });
  sampler.sample({ ...request, atMs: 60_000 });
  expect(rates).toEqual([]);
});

it('limits the number of recorded watches', () => {
  const { trace, stop } = startRecorder();
  const sampled = Array.from({ length: 500 }, (_, index) =>
    receiveRequest(trace, `w${index}`, 'anybody', 'watch=1'),
  );
  expect(sampled.filter((isFollowed) => isFollowed === true)).toHaveLength(100);
  stop();
});

it('records kubectl requests and watches even above the sampling limit', () => {
  const { trace, stop } = startRecorder();
  for (let index = 0; index < 200; index++) receiveRequest(trace, `r${index}`);
  expect(receiveRequest(trace, 'mine', 'kubectl/v1.36.0')).toBe(true);
  expect(receiveRequest(trace, 'watch', 'controller', 'watch=1')).toBe(true);
  expect(receiveRequest(trace, 'theirs')).toBe(false);
  stop();
});

it('records the fields set by defaulting and admission, but no Secret values', async () => {
  const events: ConsoleEvent[] = [];
  let onEvents: () => void = () => undefined;
  const stop = server.server.link.subscribe((some) => {
    events.push(...some);
    onEvents();
  });
  const ended = (id: string): Promise<void> =>
    new Promise((resolve) => {
      onEvents = () => {
        if (events.some((event) => event.type === 'ended' && event.id === id)) resolve();
      };
      onEvents();
    });
  await server.post(configmaps, configmap('delivered'), { 'Audit-Id': 'plain' });
  await ended('plain');
  expect(events).toContainEqual(
    expect.objectContaining({
      type: 'defaulted',
      id: 'plain',
      changes: expect.arrayContaining([{ path: 'metadata.namespace', new: 'default' }]) as unknown,
    }),
  );
  const secret = { ...configmap('hidden'), kind: 'Secret', stringData: { password: 'sesame' } };
  const path = '/api/v1/namespaces/default/secrets';
  await server.post(path, secret, { 'Audit-Id': 'secret' });
  await ended('secret');
  const serializedEvents = JSON.stringify(events);
  expect(serializedEvents).toContain('/registry/secrets/default/hidden');
  expect(serializedEvents).not.toContain('sesame');
  expect(serializedEvents).not.toContain(Buffer.from('sesame').toString('base64'));
  stop();
});
