import { Results } from '../../../../checkers/test-controller/report/results.ts';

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

it('Results reports an unfinished run as inconclusive while it has a difference', () => {
  const results = new Results({ accept: [], replayCommand: (id) => id });
  const planned = { id: '1/downtime', step: { number: 1 } };
  const message = 'Secret default/a: is missing';
  results.addUnconfirmed(planned.id, { observation: { errors: [{ message }] } });
  expect(results.describeRun(planned)).toMatchObject({
    result: 'inconclusive',
    details: [message],
  });
  results.dropUnconfirmed(planned.id);
  expect(results.describeRun(planned).result).toBe('not-run');
});

it('Results names the runs of a note', () => {
  const results = new Results({ accept: [], replayCommand: (id) => id });
  for (const id of ['1/restart', '2/restart', '1/restart'])
    results.addRemarks(id, [{ severity: 'note', assumption: 'empty-is-unset', remark: 'text' }]);
  expect(results.notes).toEqual([
    { assumption: 'empty-is-unset', message: 'text', runs: ['1/restart', '2/restart'] },
  ]);
});

it('Results offers a pattern for the first object whose warning is not accepted', () => {
  const results = new Results({ accept: [{ type: 'drift', pattern: 'Secret default/a:' }] });
  for (const object of ['Secret default/a', 'Secret default/ab', 'Secret default/c'])
    results.addRemarks('1/drift', [
      { severity: 'warning', assumption: 'drift', object, remark: `${object}: is missing` },
    ]);
  expect(results.acceptPatterns).toEqual({ drift: 'Secret default/ab:' });
});
