import { canArrive, labelOf } from '../../../../console/ui/lab/message-dot.ts';
import { labAt } from '../../lab/positions.ts';

it('labelOf tells the pre-vote round of an election from the vote', () => {
  const labels = [0, 1, 2, 3].map((rounds) =>
    labelOf(labAt('3', 0, 'wait', ...Array(rounds).fill('deliver')).listMessages()[0]!),
  );
  expect(labels).toEqual(['would?', 'would', 'vote?', 'yes']);
});

it.each([
  ['crash 2', ['S3']],
  ['separate 2', ['S3']],
  ['separate 1', []],
  ['crash 1', ['S2', 'S3']],
])('after %s, canArrive agrees with what the model delivers', (fault, receivers) => {
  const lab = labAt('3', 0, 'timeout 1', fault);
  const arriving = lab.listMessages().filter((it) => canArrive(it, lab.listMembers()));
  expect(arriving.map(({ to }) => to)).toEqual(receivers);
  lab.run('deliver');
  expect(lab.events.filter((it) => it.type === 'delivered').map(({ to }) => to)).toEqual(receivers);
});
