import { expect, it } from '@jest/globals';
import { formatLink } from '../../../../console/lab/link.js';
import { maxCommands, type Position } from '../../../../console/lab/position.js';
import { experimentNames } from '../../../../console/lessons/experiment-titles.js';
import { LabControls } from '../../../../console/ui/lab/lab-controls.js';
import { positionAt } from '../../lab/positions.js';

it('Undo leads from a link back to the start, and Redo returns', () => {
  const controls = new LabControls();
  const linked = positionAt('figure-8', 12, 'drop', 'crash 1');
  controls.followLink(formatLink(linked));
  for (let i = 0; i < 20; i++) controls.undo();
  expect(controls.position.value).toEqual(positionAt('figure-8'));
  for (let i = 0; i < 20; i++) controls.redo();
  expect(controls.position.value).toEqual(linked);
});

it('the next step runs only after a return to the script', () => {
  const controls = new LabControls();
  controls.run('crash 1');
  controls.followScript();
  expect(controls.position.value).toEqual(positionAt('election'));
  controls.followScript();
  expect(controls.position.value).toEqual(positionAt('election', 1));
});

function runByHand(start: Position, commands: readonly string[]): Position {
  const controls = new LabControls();
  controls.goTo(start);
  for (const command of commands) controls.run(command);
  return controls.position.value;
}

it.each(experimentNames)('each step of %s that does not rewind can be done by hand', (name) => {
  for (const [n, { commands, rewindsTo }] of positionAt(name).experiment.steps.entries())
    if (rewindsTo === undefined)
      expect(runByHand(positionAt(name, n), commands)).toEqual(positionAt(name, n + 1));
});

it('a step counts in another order, and with a message left for a member that is down', () => {
  const deliveries = [4, 3, 2, 5].map((member) => `deliver ->${member}`);
  const position = runByHand(positionAt('figure-8', 1), ['timeout 5', 'crash 1', ...deliveries]);
  expect(position).toEqual(positionAt('figure-8', 2));
});

it.each([
  [0, ['separate 5', 'separate 1'], ['separate 1', 'separate 5']],
  [0, ['separate 5', 'separate 1', 'write 1'], ['separate 1', 'separate 5', 'write 1']],
  [3, ['rejoin 1', 'rejoin 5', 'heartbeat 2'], ['heal', 'heartbeat 2']],
])('after step %d of the partition, %j stays in the script', (step, byHand, scripted) => {
  expect(runByHand(positionAt('partition', step), byHand)).toEqual(
    positionAt('partition', step, ...scripted),
  );
});

it('commands that cancel each other do not count as a part of the step', () => {
  const commands = ['crash 3', 'restart 3'];
  expect(runByHand(positionAt('election'), commands)).toEqual(
    positionAt('election', 0, ...commands),
  );
});

it('a step does not count if the wrong member gets the write', () => {
  const commands = ['write 1', 'deliver ->3', 'drop'];
  expect(runByHand(positionAt('figure-8'), commands)).toEqual(
    positionAt('figure-8', 0, ...commands),
  );
});

it('a command that a link could not hold is refused with a notice', () => {
  const controls = new LabControls();
  controls.goTo(positionAt('3', 0, ...Array(maxCommands).fill('timeout 1')));
  controls.run('drop');
  expect(controls.position.value.commands).toHaveLength(maxCommands);
  expect(controls.notice.value).toMatch('at most 1000 commands');
});
