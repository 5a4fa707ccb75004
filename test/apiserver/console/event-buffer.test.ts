// Tests which events of a busy cluster are replayed to a viewer that connects late.
import { describe, expect, it } from '@jest/globals';
import { Chronicle } from '../../../apiserver/console/event-buffer.js';
import type { Fact } from '../../../apiserver/console/events.js';

const of = { at: 0, member: 'member-1' };
const request = (id: string, verb: string): Fact => ({
  ...{ ...of, type: 'request', id, verb, method: 'POST', path: '/api/v1/pods', agent: 'kubectl' },
  ...{ plural: 'pods', namespace: 'default', name: id },
});

/** Overflows the buffer with the events of completed requests. */
function passTime(chronicle: Chronicle): void {
  for (let at = 0; at < 5_000; at++) {
    const id = `passing-${at}`;
    const message = 'x'.repeat(1_000);
    const answered: Fact = { ...of, type: 'answered', id, code: 409, message };
    chronicle.tell([request(id, 'create'), answered, { ...of, type: 'ended', id }]);
  }
}

const told = (chronicle: Chronicle, id: string): readonly string[] =>
  chronicle.remembered
    .flatMap(({ facts }) => facts)
    .filter((fact) => 'id' in fact && fact.id === id)
    .map(({ type }) => type);

describe('after the event buffer overflows', () => {
  it('retains the events of a paused write until it ends', () => {
    const chronicle = new Chronicle();
    chronicle.tell([request('held', 'create'), { ...of, type: 'user', id: 'held', user: 'ada' }]);
    chronicle.tell([{ ...of, type: 'held', id: 'held', gate: 'admission' }]);
    passTime(chronicle);
    expect(told(chronicle, 'held')).toEqual(['request', 'user', 'held']);
    chronicle.tell([{ ...of, type: 'released', id: 'held', gate: 'admission' }]);
    chronicle.tell([{ ...of, type: 'ended', id: 'held' }]);
    passTime(chronicle);
    expect(told(chronicle, 'held')).toEqual([]);
  });

  it('retains open watches until their member stops', () => {
    const chronicle = new Chronicle();
    chronicle.tell([request('watch', 'watch')]);
    passTime(chronicle);
    expect(told(chronicle, 'watch')).toEqual(['request']);
    chronicle.tell([{ ...of, type: 'state', state: 'gone' }]);
    passTime(chronicle);
    expect(told(chronicle, 'watch')).toEqual([]);
  });
});
