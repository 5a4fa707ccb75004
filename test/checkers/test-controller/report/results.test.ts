import { expect, it } from '@jest/globals';
import { Results } from '../../../../checkers/test-controller/report/results.js';

it('Results lists the note about a stuck step first, and keeps the order of the others', () => {
  const results = new Results({ accept: [], replayCommand: (id) => id });
  for (const assumption of ['empty-is-unset', 'deleted-owner', 'clean-runs-stuck'])
    results.addNote({ assumption, message: assumption });
  expect(results.notes.map(({ assumption }) => assumption)).toEqual([
    'clean-runs-stuck',
    'empty-is-unset',
    'deleted-owner',
  ]);
});
