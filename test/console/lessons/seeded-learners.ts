// Learners who skip, repeat, reorder and abbreviate the commands of a lesson, as a seed decides.
import type { Lesson } from '../../../console/lessons/lesson.ts';
import { numberOf } from '../../../console/lessons/lessons.ts';
import type { ShellCommand } from '../../../console/lessons/set-up.ts';
import { Random } from '../../store-simulation/random.ts';
import type { Learner } from './learner.ts';

/** These commands from other lessons change what a step does. */
const strayCommands = ['start-controllers', 'start-encryption', 'compact', 'heal'].map(
  (name) => `frontdesk learn ${name}`,
);

const abbreviations: readonly (readonly [RegExp, string])[] = [
  [/kubectl /g, 'k '],
  [/ configmaps?(?=[ /])/g, ' cm'],
  [/ namespaces/, ' ns'],
  [/(?<=get|delete|label) pods? /g, ' po '],
  [/ -o /g, ' -o'],
  [/ --watch /, ' -w '],
  [/ && (?:grep|frontdesk log|kubectl get) .*/, ''],
  [/frontdesk snapshot/, 'etcdctl snapshot'],
  [
    /frontdesk learn restore (\S+)/,
    'rm -rf restored; etcdutl snapshot restore $1 --data-dir restored',
  ],
];

const abbreviate = (command: string, random: Random): string =>
  abbreviations.reduce(
    (line, [pattern, short]) => (random.chance(0.5) ? line.replace(pattern, short) : line),
    command,
  );

function chooseDetour({ steps, cleanup }: Lesson, index: number, random: Random): ShellCommand {
  const choices = [
    steps[index + 1],
    steps[index + 1],
    steps[index - 1],
    random.pick(steps),
    random.pick(steps),
    random.pick(steps),
    { command: random.pick([...strayCommands, cleanup ?? 'true']) },
  ];
  const { command, keepsRunning } = random.pick(choices.filter(Boolean));
  return { command: abbreviate(command, random), keepsRunning };
}

/**
 * Rejects if the page shows a false explanation, if its set-up does not help, or if it does not
 * accept a command from a learner who has only abbreviated so far.
 */
export async function takeLesson(learner: Learner, lesson: Lesson, seed: number): Promise<void> {
  const random = new Random(1000 * seed + numberOf(lesson));
  // A learner leaves the script at two or three steps, on average.
  const detourChance = Math.min(0.6, 2.5 / lesson.steps.length);
  learner.open(lesson);
  const { progress } = learner;
  let isOnScript = true;
  while (progress.step !== undefined) {
    const { step } = progress;
    const action = random.chance(detourChance) ? random.pick(['skip', 1, 1, 1, 2, 3]) : 0;
    if (action === 'skip') await learner.skip();
    else
      for (let count = 0; count < action; count++) {
        isOnScript = false;
        await learner.type(chooseDetour(lesson, progress.position.step, random));
      }
    if (progress.step !== step) continue;
    const effort = await learner.finishStep(abbreviate(step.command, random));
    if (isOnScript && effort === 'set-up') throw new Error('needless set-up');
  }
}
