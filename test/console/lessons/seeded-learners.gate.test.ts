// Takes the lessons in the simulated playground. `Learner` rejects after a false explanation.
import { lessons, numberOf } from '../../../console/lessons/lessons.ts';
import { Learner } from './learner.ts';
import { runLearners } from './run-learners.ts';

const timeoutMs = 300_000;

it(
  'each lesson tells the truth to a seeded learner, who finishes it',
  async () => {
    expect(await runLearners(lessons.map((lesson) => `${numberOf(lesson)}:1`))).toBe('');
  },
  timeoutMs,
);

it(
  'a learner who follows the whole course in one cluster needs no set-up',
  () =>
    Learner.use(async (learner) => {
      for (const lesson of lessons) {
        learner.open(lesson);
        for (const step of lesson.steps) await learner.type(step);
        expect(learner.explained).toEqual(lesson.steps.map((_, n) => n + 1));
        if (lesson.cleanup !== undefined) await learner.type({ command: lesson.cleanup });
      }
    }),
  timeoutMs,
);

it.each([
  {
    title: 'a deletion before the snapshot is not called undone',
    number: 13,
    commands: [1, 3, 2, 4],
    explained: [1],
    differences: ['`configmaps/treasure` does not exist.'],
  },
  {
    title: 'a snapshot still counts after an early restore',
    number: 13,
    commands: [1, 2, 4],
    explained: [1, 2],
    differences: [],
  },
  {
    title: 'a prediction about the old color gets no verdict if the key was never stored',
    number: 12,
    commands: [2, 4],
    explained: [],
    differences: ['The cluster has a cut-off member, but this step needs a healthy cluster.'],
  },
  {
    title: "the scheduler's write does not complete the update of a Pod",
    number: 2,
    commands: [1, 'frontdesk learn start-controllers'],
    explained: [1],
    differences: ['The controllers are running.', '`pods/demo` has version 3, not 1.'],
  },
  {
    title: 'k and cm stand for kubectl and configmap',
    number: 3,
    commands: [1, 'k get cm price -oyaml > price.yaml', 3],
    explained: [1, 2, 3],
    differences: [],
  },
  {
    title: 'an alarm does not outlast a new limit',
    number: 15,
    commands: [1, 2, 3, 4, 'frontdesk learn heal; frontdesk learn limit-space'],
    explained: [1, 2, 3, 4],
    differences: [
      'The cluster has a lowered quota, but this step needs a lowered quota and a space alarm.',
    ],
  },
  {
    title: 'an alarm that a new limit has ended is not called active',
    number: 15,
    commands: [1, 2, 3, 4, 5, 6, 1],
    explained: [1, 2, 3, 4, 5, 6],
    differences: [
      'The cluster has a lowered quota, but this step needs a lowered quota and a space alarm.',
    ],
  },
  {
    title: 'a member that stops because it was removed is not called a listed voter',
    number: 18,
    commands: [1, 4, 'sleep 4'],
    explained: [1],
    differences: ['The cluster has a removed member, but this step needs a healthy cluster.'],
  },
  {
    title: 'the promotion of a killed learner is not said to restore the tolerance',
    number: 18,
    commands: [1, 2, 3, 4, 5, 6, 'sleep 2', 7, 2, 8],
    explained: [1, 2, 3, 4, 5, 6, 7],
    differences: [
      'The cluster has a killed member, but this step needs a new member.',
      '`member-3` is a started voter.',
      '`member-3` is down.',
    ],
  },
  {
    title: 'a restore with etcdutl counts',
    number: 13,
    commands: [1, 2, 3, 'etcdutl snapshot restore backup.db --data-dir restored'],
    explained: [1, 2, 3, 4],
    differences: [],
  },
])('$title, and the lesson can be finished', ({ number, commands, explained, differences }) =>
  Learner.use(async (learner) => {
    const lesson = lessons[number - 1];
    learner.open(lesson);
    for (const command of commands)
      await learner.type(typeof command === 'string' ? { command } : lesson.steps[command - 1]);
    expect(learner.explained).toEqual(explained);
    expect(learner.progress.differences).toEqual(differences);
    while (learner.progress.step !== undefined) await learner.finishStep();
    expect(learner.explained).toHaveLength(lesson.steps.length);
  }),
);
