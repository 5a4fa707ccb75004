// RUNS sets the number of random runs.
import type { LabState } from '../../../../console/lab/lab-state.ts';
import type { Lab } from '../../../../console/lab/lab.ts';
import { lastActionOf, replay, type Position } from '../../../../console/lab/position.ts';
import { experimentNames } from '../../../../console/lessons/experiment-titles.ts';
import { captionOf } from '../../../../console/ui/lab/caption.ts';
import { LabControls } from '../../../../console/ui/lab/lab-controls.ts';
import { labAt, playAtRandom, positionAt } from '../../lab/positions.ts';
import { checkCaption } from './check-caption.ts';

function checkedCaptionAt(position: Position): string {
  const { from, commands } = lastActionOf(position);
  const [before, after] = [replay(from).state, replay(position).state];
  const { text } = captionOf(before, commands, after);
  checkCaption(text, before, after);
  return text;
}

it('in random runs, each member, role and term of a caption agrees with the state', () => {
  const forms = new Set<string>();
  for (let seed = 1; seed <= Number(process.env['RUNS'] ?? 100); seed++) {
    let before: LabState;
    const onCommand = (lab: Lab): void => {
      const [after, [event]] = [lab.state, lab.events];
      if (before && event.type === 'command') {
        const { text } = captionOf(before, [event.command], after);
        checkCaption(text, before, after);
        forms.add(text.replace(/\d+/g, ''));
      }
      before = after;
    };
    playAtRandom(seed, { length: 60, switchesRule: seed % 4 === 0, onCommand });
  }
  expect(forms.size).toBeGreaterThan(100);
}, 120_000);

it.each([
  'S2 has the votes of a majority, so it is the leader of term 1.',
  'S1 has the votes of a majority, so it is the leader of term 2.',
  'S1 becomes a candidate in term 1: it votes for itself.',
  'S1 does something else.',
])('checkCaption fails "%s" after S1 has won term 1', (text) => {
  const [before, after] = [labAt('election').state, labAt('election', 1).state];
  expect(() => checkCaption(text, before, after)).toThrow('contradicts');
});

it.each(experimentNames)('each step of %s ends on a caption about its outcome', (name) => {
  for (const [n, { commands }] of positionAt(name).experiment.steps.entries())
    if (commands.length > 0)
      expect(checkedCaptionAt(positionAt(name, n + 1))).not.toMatch(/ tells? |heartbeats|No role/);
});

/** Returns the checked caption after each command of a play. Steps are numbered from 1. */
function playStep(name: string, step: number): string[] {
  const controls = new LabControls();
  controls.open(positionAt(name, step - 1));
  const captions: string[] = [];
  while (controls.position.value.step < step) {
    if (controls.mustRewind) controls.followScript();
    else controls.run(controls.remaining.value[0]);
    captions.push(checkedCaptionAt(controls.position.value));
  }
  return captions;
}

it.each(experimentNames)(
  'after each command of a play of %s, the caption agrees with the state',
  (name) => {
    for (const [n, { commands }] of positionAt(name).experiment.steps.entries())
      if (commands.length > 0) expect(playStep(name, n + 1)).not.toHaveLength(0);
  },
);

it.each([
  [
    'partition',
    2,
    'S1 cannot commit entry 3 (x=2) yet: only S1 and S5 have it, and a majority is 3.',
  ],
  ['partition', 2, 'S2 commits entry 3 (empty), which a majority has stored.'],
  ['figure-7', 1, 'S7 has lost the election of term 8, so it is a follower again.'],
])('a play of %s, step %i, says "%s"', (name, step, text) => {
  expect(playStep(name, step)).toContain(text);
});

it('a play of figure 8 does not say that a dropped heartbeat restarts a timer', () => {
  expect(playStep('figure-8', 4).slice(1, 5)).toEqual([
    'S1 sends a heartbeat to S2, S3, S4 and S5.',
    'The network drops a message to S4.',
    'The network drops a message to S5.',
    'S1 leads term 4, and its heartbeats restart the timers of S2 and S3.',
  ]);
});

it.each([
  ['partition', 0, ['separate 1', 'separate 5', 'write 1', 'stabilize'], ' (x=2)', ''],
  ['partition', 0, ['separate 1', 'separate 5', 'write 1', 'stabilize'], 'x=2', 'empty'],
  ['figure-8', 3, ['drop', 'heartbeat 1', 'drop ->4', 'deliver'], 'S2 and S3', 'S2, S3 and S4'],
])(
  'in %s after step %i and %j, checkCaption fails if "%s" becomes "%s"',
  (name, step, commands, right, wrong) => {
    const position = positionAt(name, step, ...commands);
    const [before, after] = [replay(lastActionOf(position).from).state, replay(position).state];
    const text = checkedCaptionAt(position).replace(right, wrong);
    expect(() => checkCaption(text, before, after)).toThrow('contradicts');
  },
);

const elected = ['timeout 1', 'stabilize'];
const missedTerm = [...elected, 'crash 3', 'timeout 2', 'stabilize', 'restart 3'];

it.each([
  [
    ['wait', 'crash 2', 'crash 3', 'stabilize'],
    'S1 starts an election only when 2 members, including itself, would vote for it.',
  ],
  [[...missedTerm, 'tick'], 'S2 leads term 2, and its heartbeats restart the timers of S1 and S3.'],
  [
    [...missedTerm, 'separate 3', 'tick'],
    'S3 gets no heartbeats from a current leader, so its timer runs down.',
  ],
  [
    [...elected, 'crash 2', 'crash 3', 'tick'],
    'S1 leads term 1, but its heartbeats reach no follower.',
  ],
  [
    [...elected, 'crash 2', 'crash 3', 'write 1', 'stabilize'],
    'S1 cannot commit entry 2 (x=1) yet: only S1 has it, and a majority is 2.',
  ],
  [
    ['timeout 1', 'timeout 2', 'timeout 2', 'stabilize'],
    'S2 has the votes of a majority, so it is the leader of term 2.',
  ],
])('with three members, %j ends on "%s"', (commands, text) => {
  expect(checkedCaptionAt(positionAt('3', 0, ...commands))).toBe(text);
});
