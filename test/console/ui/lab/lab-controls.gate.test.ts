import { formatLink } from '../../../../console/lab/link.ts';
import { maxCommands, type Position } from '../../../../console/lab/position.ts';
import { experimentNames } from '../../../../console/lessons/experiment-titles.ts';
import { LabControls } from '../../../../console/ui/lab/lab-controls.ts';
import { positionAt } from '../../lab/positions.ts';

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

it('after an election by hand, the guide has no step that says that there is no leader', () => {
  const controls = new LabControls();
  controls.run('timeout 3');
  controls.run('stabilize');
  expect(controls.nextStep).toBeUndefined();
  controls.followScript();
  expect(controls.nextStep.action).toMatch(/^There is no leader/);
});

function runByHand(start: Position, commands: readonly string[]): Position {
  const controls = new LabControls();
  controls.open(start);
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
  ['partition', 0, ['separate 5', 'separate 1', 'write 1']],
  ['partition', 3, ['rejoin 1', 'rejoin 5', 'heartbeat 2']],
  ['election', 0, ['wait', 'deliver m2']],
  ['election', 0, ['wait', 'deliver m1', 'deliver m5', 'deliver ->3', 'deliver ->1']],
  ['figure-7', 3, ['deliver ->5']],
])('in %s after step %d, the script can finish what %j has begun', (name, step, byHand) => {
  const controls = new LabControls();
  controls.open(runByHand(positionAt(name, step), byHand));
  expect(controls.position.value).toEqual(positionAt(name, step, ...byHand));
  while (controls.position.value.step === step && !controls.hasLeftScript)
    controls.run(controls.remaining.value[0]);
  expect(controls.position.value).toEqual(positionAt(name, step + 1));
});

it.each([0, 6, 11])('after step %d of figure 8, the rule’s switch stays in the script', (step) => {
  const controls = new LabControls();
  controls.open(positionAt('figure-8', step));
  controls.switchRule();
  expect(controls.position.value).toEqual(positionAt('figure-8', 12));
  controls.switchRule();
  expect(controls.position.value).toEqual(positionAt('figure-8', 6));
});

it('one Undo takes back each kind of action', () => {
  const controls = new LabControls();
  controls.open(positionAt('figure-8', 1));
  const actions = [
    () => controls.run('crash 2'),
    controls.followScript,
    controls.followScript,
    controls.switchRule,
    () => controls.start(positionAt('3').experiment),
  ];
  const earlier = actions.map((act) => {
    const position = controls.position.value;
    act();
    return position;
  });
  for (const position of earlier.reverse()) {
    controls.undo();
    expect(controls.position.value).toBe(position);
  }
});

it('after a reload, Undo takes back the ticks and deliveries of a play together', () => {
  const controls = new LabControls();
  controls.open(positionAt('3', 0, 'crash 3', ...Array(15).fill('tick'), 'deliver', 'tick'));
  controls.undo();
  expect(controls.position.value).toEqual(positionAt('3', 0, 'crash 3'));
});

it('a step does not count if the wrong member gets the write', () => {
  const commands = ['write 1', 'deliver ->3', 'drop'];
  expect(runByHand(positionAt('figure-8'), commands)).toEqual(
    positionAt('figure-8', 0, ...commands),
  );
});

it('a command that a link could not hold is refused with a notice', () => {
  const controls = new LabControls();
  controls.open(positionAt('3', 0, ...Array(maxCommands).fill('timeout 1')));
  controls.run('drop');
  expect(controls.position.value.commands).toHaveLength(maxCommands);
  expect(controls.notice.value).toMatch('at most 1000 commands');
});
