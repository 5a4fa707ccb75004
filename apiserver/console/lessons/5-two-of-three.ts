import type { Lesson } from './lesson.js';
import { links } from './links.js';

export const twoOfThree: Lesson = {
  title: 'Raft: two of three',
  minutes: 5,
  about: `The store has three [members](${links.members}), and each keeps the same log on a disk of its own. A write counts when it is on more than half of the disks: on two of three. That is a rule of Raft, the method by which they agree.`,
  needs: 'members',
  steps: [
    {
      before: 'Write something, and look at the three lines of the log on the page.',
      command: 'kubectl create configmap three-disks',
      until: { type: 'put', plural: 'configmaps' },
      after: 'One square for each disk. The answer did not have to wait for the last of them.',
    },
    {
      before: 'Kill one of the members that follow. It ends as in a power cut.',
      command: 'frontdesk learn kill follower',
      order: { type: 'fault', member: 'follower', fault: 'kill' },
      until: { type: 'member', state: 'gone', away: 1 },
      after: 'Two are left.',
    },
    {
      before: 'Write again.',
      command: 'kubectl create configmap two-disks',
      until: { type: 'put', plural: 'configmaps' },
      after: 'It works as before: two of three are enough.',
    },
    {
      before: 'Kill the other one that follows.',
      command: 'frontdesk learn kill follower',
      order: { type: 'fault', member: 'follower', fault: 'kill' },
      until: { type: 'member', state: 'gone', away: 2 },
      after:
        'One is left. It cannot know whether the others are dead, or go on together somewhere else.',
    },
    {
      before: 'Write once more. The answer may take some seconds.',
      command: 'kubectl create configmap one-disk',
      until: { type: 'answered', code: { atLeast: 500 } },
      after: `An error: [without a majority](${links.failures}) nothing is decided. Else two parts of a broken network could decide two different things.`,
    },
    {
      before: 'Start both again.',
      command: 'frontdesk learn heal',
      order: { type: 'mend', member: 'all' },
      until: { type: 'member', state: 'runs', away: 0 },
      after: 'They are sent what they have missed.',
    },
    {
      before: 'See what has become of the three writes.',
      command: 'kubectl get configmaps',
      until: { type: 'answered', verb: 'list', plural: 'configmaps', code: 200 },
      after:
        'The first two are there: they were answered. `one-disk` was promised to nobody: it may be there or not.',
    },
  ],
  again: 'kubectl delete configmap three-disks two-disks one-disk --ignore-not-found',
};
