import type { Lesson } from './lesson.js';
import { links } from './links.js';

export const aLeaderDies: Lesson = {
  title: 'A leader dies',
  minutes: 3,
  about:
    'One of the three members leads: every write goes through it, and it sends the write to the others. The page shows which one it is. What happens when it dies?',
  needs: 'members',
  steps: [
    {
      before: 'Write something while all is well.',
      command: 'kubectl create configmap before',
      until: { type: 'put', plural: 'configmaps' },
      after: 'The leader has it, and at least one other member.',
    },
    {
      before: 'Kill the leader, and be quick with the next step.',
      command: 'frontdesk learn kill leader',
      order: { type: 'fault', member: 'leader', fault: 'kill' },
      until: { type: 'member', state: 'gone', led: true },
      after: `The others [hear nothing from it](${links.failures}). After a second or two one of them asks for votes. With two of three votes it leads, and a new term begins.`,
    },
    {
      before: 'Write again.',
      command: 'kubectl create configmap after',
      until: { type: 'put', plural: 'configmaps' },
      after: 'No error. A write that comes while nobody leads waits until somebody does.',
    },
    {
      before: 'Start the dead one again.',
      command: 'frontdesk learn heal',
      order: { type: 'mend', member: 'all' },
      until: { type: 'member', state: 'runs', away: 0 },
      after:
        'It is back, and is sent what it has missed. Nothing that was answered is lost: a member can only win the votes when its log has all of that.',
    },
  ],
  again: 'kubectl delete configmap before after',
};
