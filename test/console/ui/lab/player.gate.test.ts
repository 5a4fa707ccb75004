import { formatLink } from '../../../../console/lab/link.ts';
import { maxCommands, replay, type Position } from '../../../../console/lab/position.ts';
import { listRemainingCommands } from '../../../../console/lab/script.ts';
import { experimentNames } from '../../../../console/lessons/experiment-titles.ts';
import { LabControls } from '../../../../console/ui/lab/lab-controls.ts';
import { Player } from '../../../../console/ui/lab/player.ts';
import { SteppedClock } from '../../../support/clocks/stepped-clock.ts';
import { labAt, positionAt } from '../../lab/positions.ts';

function startPlaying(position: Position) {
  const clock = new SteppedClock();
  const controls = new LabControls();
  const player = new Player(controls, clock);
  controls.open(position);
  player.play();
  return { clock, controls, player };
}

it('one play shows a whole election with a sentence for each moment, and then stops', () => {
  const { clock, controls, player } = startPlaying(positionAt('election'));
  const captions = new Set<string>();
  controls.caption.subscribe(({ text }) => captions.add(text));
  clock.advance(20_000);
  expect([...captions]).toEqual([
    'Time is stopped until you press Play.',
    'There is no leader, so the timers run down as time passes.',
    'The timer of S1 runs out, so it becomes a pre-candidate: it asks whether the others would vote for it.',
    'S2, S3, S4 and S5 would vote for S1.',
    'S1 becomes a candidate in term 1: it votes for itself, and asks the others for their votes.',
    'S2, S3, S4 and S5 vote for S1 in term 1.',
    'S1 has the votes of a majority, so it is the leader of term 1.',
  ]);
  expect(controls.position.value).toEqual(positionAt('election', 1));
  expect([player.isPlaying.value, clock.timerCount]).toEqual([false, 0]);
});

it.each([
  [0, 'S1 cannot commit entry 3 (x=2) yet: only S1 and S5 have it, and a majority is 3.'],
  [1, 'S2 has the votes of a majority, so it is the leader of term 2.'],
])(
  'a play of the partition after step %i ends with the outcome of the whole step',
  (step, text) => {
    const { clock, controls } = startPlaying(positionAt('partition', step));
    clock.advance(90_000);
    expect(controls.position.value).toEqual(positionAt('partition', step + 1));
    expect(controls.caption.value.text).toBe(text);
  },
);

it.each(experimentNames)('the commands of a play lead to the result of each step of %s', (name) => {
  for (const [step, { rewindsTo }] of positionAt(name).experiment.steps.entries()) {
    if (rewindsTo !== undefined) continue;
    const commands = listRemainingCommands(positionAt(name, step));
    // A play asks again after each command, and must not end the step early.
    for (const n of commands.keys())
      expect(listRemainingCommands(positionAt(name, step, ...commands.slice(0, n)))).toEqual(
        commands.slice(n),
      );
    const played = labAt(name, step, ...commands);
    const result = labAt(name, step + 1);
    expect(played.listMembers()).toEqual(result.listMembers());
    expect(played.listMessages()).toEqual(result.listMessages());
  }
});

it('one Undo takes back a whole play, and one Redo brings it back', () => {
  const { clock, controls, player } = startPlaying(positionAt('election', 4, 'crash 1'));
  clock.advance(40_000);
  player.pause();
  const played = controls.position.value;
  expect(played.commands.length).toBeGreaterThan(20);
  controls.undo();
  expect(controls.position.value).toEqual(positionAt('election', 4, 'crash 1'));
  controls.redo();
  expect(controls.position.value).toBe(played);
});

it('a step that rewinds runs at once', () => {
  const { controls, player } = startPlaying(positionAt('figure-7', 1));
  expect([controls.position.value, player.isPlaying.value]).toEqual([
    positionAt('figure-7', 2),
    false,
  ]);
});

it.each([
  ['Pause', ({ player }) => player.toggle(), 11],
  ['Undo', ({ controls }) => controls.undo(), 0],
  ['a link', ({ controls }) => controls.followLink(formatLink(controls.position.value)), 11],
])('%s stops a play in the middle, and Play finishes the step', (_name, interrupt, count) => {
  const playing = startPlaying(positionAt('election'));
  const { clock, controls, player } = playing;
  clock.advance(8_500);
  interrupt(playing);
  expect([clock.timerCount, player.upcoming.value, controls.hasLeftScript]).toEqual([
    0,
    undefined,
    false,
  ]);
  expect(controls.position.value.commands).toHaveLength(count);
  player.play();
  clock.advance(20_000);
  expect(controls.position.value).toEqual(positionAt('election', 1));
});

it('outside the script, a play replaces a leader that is cut off', () => {
  const { clock, controls } = startPlaying(positionAt('election', 4, 'separate 1'));
  clock.advance(90_000);
  const leaders = replay(controls.position.value)
    .listMembers()
    .filter(({ role }) => role === 'leader');
  // Three timers are equal, so term 2 ends in a split vote.
  expect(leaders).toMatchObject([{ isCutOff: false, term: 3 }]);
});

it.each([
  ['all members are down', ['crash 1', 'crash 2', 'crash 3']],
  ['the position is full', Array(maxCommands).fill('timeout 1')],
])('a play stops if %s', (_name, commands) => {
  const { clock, player } = startPlaying(positionAt('3', 0, ...commands));
  clock.advance(1_000);
  expect([player.isPlaying.value, clock.timerCount]).toEqual([false, 0]);
});
