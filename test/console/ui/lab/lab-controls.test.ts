import { expect, it } from '@jest/globals';
import { formatLink } from '../../../../console/lab/link.js';
import { maxCommands } from '../../../../console/lab/position.js';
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
  controls.runStep();
  expect(controls.position.value).toEqual(positionAt('split-vote', 0, 'crash 1'));
  controls.returnToScript();
  controls.runStep();
  expect(controls.position.value).toEqual(positionAt('split-vote', 1));
});

it('a command that a link could not hold is refused with a notice', () => {
  const controls = new LabControls();
  controls.goTo(positionAt('3', 0, ...Array(maxCommands).fill('timeout 1')));
  controls.run('drop');
  expect(controls.position.value.commands).toHaveLength(maxCommands);
  expect(controls.notice.value).toMatch('at most 1000 commands');
});
