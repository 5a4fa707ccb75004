// The expected results are those of client-go's tools/record.
import { EventRecorder } from '../../../client/controller/event-recorder.ts';
import { failure, settle } from '../list-watch/scripted-collection.ts';

const source = { component: 'test', host: 'host-1' };
const objectOf = (name, namespace) => ({
  apiVersion: 'v1',
  kind: 'Pod',
  metadata: { name, namespace, uid: `uid-${name}`, resourceVersion: '3' },
});

let recorder, writes, respond, isBusy, idleCount, stop;
beforeEach(() => {
  [writes, respond, isBusy, idleCount, stop] = [
    [],
    () => undefined,
    false,
    0,
    new AbortController(),
  ];
  const write =
    (verb) =>
    async (event, ...rest) => {
      writes.push({ verb, event, signal: rest.at(-1).signal });
      await respond(verb);
    };
  recorder = new EventRecorder({
    clientFor: () => ({ create: write('create'), patch: write('patch') }),
    isBusy: () => isBusy,
    send: (request) => request(stop.signal),
    onIdle: () => idleCount++,
    signal: stop.signal,
  });
});

function record(fields = {}, nowMs = 1000) {
  const event = { object: objectOf('a'), type: 'Normal', reason: 'Seen', message: 'Hello' };
  recorder.record({ source }, { ...event, ...fields }, nowMs);
}

function recordFor(objectCount) {
  for (let i = 0; i < objectCount; i++) record({ object: objectOf(`pod-${i}`) });
}

async function takeWrites() {
  await settle();
  return writes.splice(0).map(({ verb, event }) => `${verb} ${event.count}`);
}

describe('EventRecorder', () => {
  it('writes an Event beside its object, named after the time in nanoseconds', async () => {
    const object = objectOf('a', 'shop');
    for (const nowMs of [1000, 5000]) record({ object, fieldPath: 'spec' }, nowMs);
    await settle();
    expect(writes.map(({ signal }) => signal)).toEqual([stop.signal, stop.signal]);
    expect(writes[1].event).toMatchObject({
      metadata: { name: `a.${(1e9).toString(16)}`, namespace: 'shop' },
      involvedObject: { apiVersion: 'v1', kind: 'Pod', ...object.metadata, fieldPath: 'spec' },
      firstTimestamp: '1970-01-01T00:00:01Z',
      lastTimestamp: '1970-01-01T00:00:05Z',
      reportingComponent: 'test',
      reportingInstance: 'host-1',
    });
  });

  it('gives valid, distinct names to the Events of a cluster-scoped object with a long name', () => {
    const prefix = `a-${'b'.repeat(232)}`;
    for (const reason of ['A', 'B']) record({ object: objectOf(`${prefix}--end`), reason });
    expect(writes.map(({ event }) => event.metadata)).toEqual([
      { name: `${prefix}.3b9aca00`, namespace: 'default' },
      { name: `${prefix}.3b9aca01`, namespace: 'default' },
    ]);
  });

  it.each([
    { type: 'Warning' },
    { reason: 'Other' },
    { fieldPath: 'spec' },
    { object: objectOf('b') },
  ])('does not combine an Event that differs in %j', (fields) => {
    for (let i = 0; i < 10; i++) record({ message: `message ${i}` });
    record(fields);
    expect(writes[10].event).toMatchObject({ message: 'Hello', count: 1 });
  });

  it.each([
    ['create', 409, ['create 1', 'patch 1', 'patch 2']],
    ['create', 404, ['create 1', 'create 2']],
    ['patch', 404, ['create 1', 'patch 2', 'create 2']],
    ['patch', 409, ['create 1', 'patch 2']],
  ])('if each %s fails with %i, sends %j', async (failingVerb, code, expected) => {
    respond = (verb) => verb === failingVerb && Promise.reject(failure(code));
    record();
    record();
    expect(await takeWrites()).toEqual(expected);
  });

  it('allows a burst of 25 however long the pause, and then one in five minutes', async () => {
    const dayMs = 86_400_000;
    record();
    for (let i = 0; i < 30; i++) record({}, dayMs);
    record({}, dayMs + 150_000);
    expect(await takeWrites()).toEqual(['create 1', 'patch 26']);
    record({}, dayMs + 300_000);
    record({}, dayMs + 300_000);
    expect(await takeWrites()).toEqual(['patch 33']);
  });

  it('writes 32 Events at a time, or one while reconcilers are busy', async () => {
    const pending = [];
    respond = () => new Promise((resolve) => pending.push(resolve));
    recordFor(70);
    for (const [count, becomesBusy] of [
      [32, true],
      [1, false],
      [32, false],
      [5, false],
    ]) {
      expect([pending.length, idleCount]).toEqual([count, 0]);
      isBusy = becomesBusy;
      for (const resolve of pending.splice(0)) resolve();
      await settle();
    }
    expect([recorder.isIdle, idleCount]).toEqual([true, 1]);
  });

  it('drops the queued Events at the signal', async () => {
    recordFor(40);
    stop.abort();
    expect(await takeWrites()).toHaveLength(32);
  });

  it('queues at most 10,000 Events', async () => {
    recordFor(10_100);
    expect(await takeWrites()).toHaveLength(32 + 10_000);
  });

  it('remembers the 4,096 objects with the most recent Events', async () => {
    recordFor(4096);
    await takeWrites();
    for (const name of ['pod-0', 'new', 'pod-2', 'pod-1']) record({ object: objectOf(name) });
    expect(await takeWrites()).toEqual(['patch 2', 'create 1', 'patch 2', 'create 1']);
  });
});
