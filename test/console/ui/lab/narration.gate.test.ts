import { describeContent, narrate } from '../../../../console/ui/lab/narration.ts';
import { labAt } from '../../lab/positions.ts';

it('describeContent names the entry of an append, and the condition for storing it', () => {
  expect(labAt('figure-8', 5).listMessages().map(describeContent)).toEqual([
    'Store entry 3 of term 4 (empty) if you have entry 2 of term 2. Committed up to 1.',
    'Store entry 2 of term 2 (x=1) if you have entry 1 of term 2. Committed up to 1.',
  ]);
});

it.each([
  ['Refused: the log of S2 ends with entry 2 of term 2', 2, []],
  ['Lost: S1 is down.', 2, []],
  ['Refused: S3 has already voted for S5', 3, []],
  ['S1 knows that a majority has entry 2, but does not commit it', 6, []],
  ['S1 deletes its own entries 2–3.', 8, []],
  ['S1 commits and applies entries 2–3.', 10, []],
  ['Rejected: S2 is already in the later term 5.', 6, ['timeout 2', 'deliver ->2']],
  ['S1 learns of the later term 5.', 6, ['timeout 2', 'drop ->1', 'deliver ->2', 'deliver ->1']],
  ['S1 stops leading, because no majority has answered', 0, Array(10).fill('heartbeat 1')],
])('narrate says "%s" after step %i of figure 8', (text, step, commands) => {
  const lines = labAt('figure-8', step, ...commands).events.flatMap(narrate);
  expect(lines.map((line) => line.text).join('\n')).toContain(text);
});

it('a refusal in figure 7 points to an earlier entry, and names the term of its hint', () => {
  const refusals = labAt('figure-7', 4)
    .listMessages()
    .map(describeContent)
    .filter((text) => text.includes('lack'));
  expect(refusals).toEqual([
    'I lack your entry 10. Go back to entry 9 or earlier, and to term 6 or earlier.',
    'I lack your entry 10. Go back to entry 4 or earlier, and to term 4 or earlier.',
    'I lack your entry 10. Go back to entry 7 or earlier, and to term 4 or earlier.',
    'I lack your entry 10. Go back to entry 9 or earlier, and to term 3 or earlier.',
  ]);
});

it('narrate tells a partition from a member that is down', () => {
  const { events } = labAt('3', 0, 'crash 2', 'separate 3', 'timeout 1', 'deliver');
  expect(events.flatMap(narrate).map(({ text }) => text)).toEqual([
    'RequestVote from S1 to S2. Lost: S2 is down.',
    'RequestVote from S1 to S3. Lost: S3 is on the other side of the partition.',
  ]);
});
