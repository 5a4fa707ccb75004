// Tests which events of a busy cluster are replayed to a viewer that connects late.
import { EventBuffer } from '../../console/event-buffer.ts';
import type { ConsoleEvent } from '../../console/events.ts';
import { ClusterState } from '../../console/lessons/cluster-state.ts';

const of = { at: 0, member: 'member-1' };
const request = (id: string, verb: string): ConsoleEvent => ({
  ...of,
  type: 'request',
  id,
  verb,
  method: 'POST',
  path: '/api/v1/pods',
  agent: 'kubectl',
  plural: 'pods',
  namespace: 'default',
  name: id,
});

/** Overflows the buffer with the events of completed requests. */
function overflowBuffer(chronicle: EventBuffer): void {
  for (let at = 0; at < 5_000; at++) {
    const id = `passing-${at}`;
    const message = 'x'.repeat(1_000);
    const response: ConsoleEvent = { ...of, type: 'response', id, code: 409, message };
    chronicle.publish([request(id, 'create'), response, { ...of, type: 'ended', id }]);
  }
}

const retainedTypes = (chronicle: EventBuffer, id: string): readonly string[] =>
  chronicle.buffered
    .flatMap(({ events }) => events)
    .filter((event) => 'id' in event && event.id === id)
    .map(({ type }) => type);

describe('after the event buffer overflows', () => {
  it('retains the events of a paused write until it ends', () => {
    const chronicle = new EventBuffer();
    chronicle.publish([
      request('held', 'create'),
      { ...of, type: 'user', id: 'held', user: 'ada' },
    ]);
    chronicle.publish([{ ...of, type: 'held', id: 'held', breakpoint: 'admission' }]);
    overflowBuffer(chronicle);
    expect(retainedTypes(chronicle, 'held')).toEqual(['request', 'user', 'held']);
    chronicle.publish([{ ...of, type: 'released', id: 'held', breakpoint: 'admission' }]);
    chronicle.publish([{ ...of, type: 'ended', id: 'held' }]);
    overflowBuffer(chronicle);
    expect(retainedTypes(chronicle, 'held')).toEqual([]);
  });

  it('retains what tells a lesson whether the alarm and the stalled watches have ended', () => {
    const buffer = new EventBuffer();
    let at = 0;
    function replayAfter(...events: object[]): boolean[] {
      buffer.publish(events.map((event) => ({ ...of, ...event, at: ++at })));
      overflowBuffer(buffer);
      const cluster = new ClusterState();
      for (const event of buffer.buffered.flatMap((it) => it.events)) cluster.handleEvent(event);
      return ['space alarm', 'watch delay'].map((fault) => cluster.faults.includes(fault));
    }
    const heal = (member: string) => ({ type: 'executed', details: { type: 'heal', member } });
    const faults = [
      heal('all'),
      { type: 'executed', details: { type: 'stall' } },
      { type: 'storage', action: 'limit-space' },
      { type: 'response', id: 'full', code: 500 },
    ];
    expect(replayAfter(...faults)).toEqual([true, true]);
    expect(replayAfter({ type: 'maintained', task: 'disarm' })).toEqual([false, true]);
    expect(replayAfter(heal('all'), heal('member-1'))).toEqual([false, false]);
    expect(replayAfter({ type: 'executed', details: { type: 'lag' } })).toEqual([false, true]);
  });

  it('retains open watches until their member stops', () => {
    const chronicle = new EventBuffer();
    chronicle.publish([request('watch', 'watch')]);
    overflowBuffer(chronicle);
    expect(retainedTypes(chronicle, 'watch')).toEqual(['request']);
    chronicle.publish([{ ...of, type: 'state', state: 'down' }]);
    overflowBuffer(chronicle);
    expect(retainedTypes(chronicle, 'watch')).toEqual([]);
  });
});
