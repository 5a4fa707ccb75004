import {
  changeMembership,
  decodeConfChange,
  encodeConfChange,
} from '../../../../store/consensus/raft/membership.ts';
import type { Membership } from '../../../../store/consensus/raft/message.ts';
import { change } from './scripted-member.ts';

/** In "13/2", members 1 and 3 are voters, and member 2 is a learner. */
function parse(text: string): Membership {
  const [voters = [], learners = []] = text.split('/').map((ids) => Array.from(ids, BigInt));
  return { voters, learners };
}

describe('changeMembership', () => {
  it.each([
    ['135/6', 'add-voter', 4n, '1345/6'],
    ['23/14', 'add-voter', 1n, '123/4'],
    ['21/', 'add-voter', 2n, '21/'],
    ['1/24', 'add-learner', 3n, '1/234'],
    ['12/', 'add-learner', 2n, '1/2'],
    ['1/32', 'add-learner', 2n, '1/32'],
    ['1/2', 'add-learner', 1n, '1/2'],
    ['/', 'add-learner', 2n, '/2'],
    ['12/3', 'remove', 1n, '2/3'],
    ['1/23', 'remove', 2n, '1/3'],
    ['1/2', 'remove', 1n, '1/2'],
    ['1/2', 'remove', 9n, '1/2'],
  ] as const)('turns %s by %s %s into %s', (before, type, member, after) => {
    expect(changeMembership(parse(before), change(type, member))).toEqual(parse(after));
  });
});

describe('a stored membership change', () => {
  it.each([
    ['add-voter', 0],
    ['add-learner', 1],
    ['remove', 2],
  ] as const)('%s has the type byte %i, a big-endian ID and the context', (type, code) => {
    const confChange = { type, member: 0xff02030405060708n, context: Uint8Array.of(42, 43) };
    const bytes = Uint8Array.of(code, 0xff, 2, 3, 4, 5, 6, 7, 8, 42, 43);
    expect(encodeConfChange(confChange)).toEqual(bytes);
    expect(decodeConfChange(Uint8Array.of(9, ...bytes).subarray(1))).toEqual(confChange);
  });

  it('is rejected if it is too short or has an unknown type', () => {
    for (const bytes of [new Uint8Array(0), new Uint8Array(8), new Uint8Array(9).fill(3)])
      expect(() => decodeConfChange(bytes)).toThrow('must be readable');
  });
});
