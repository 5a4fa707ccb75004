import type { Lesson } from './lesson.js';
import { links } from './links.js';

export const whatMakesItSlow: Lesson = {
  title: 'What makes it slow',
  minutes: 5,
  about:
    'A write is answered when it is on two of three disks. So it is the disks that decide how fast it can be, then the size of what is written, and how much is written at the same time. The page measures your last write while this lesson is open.',
  needs: 'members',
  measures: true,
  steps: [
    {
      before: 'Write something small, to have a time to compare with.',
      command: 'kubectl create configmap all-fast',
      until: { type: 'put', plural: 'configmaps' },
      after: 'Remember how long it took.',
    },
    {
      before: 'Make the disk of one member slow. From now on each of its writes takes 0.4 seconds.',
      command: 'frontdesk learn slow-disk follower',
      order: { type: 'fault', member: 'follower', fault: 'slow disk' },
      until: { type: 'member', state: 'slow disk', away: 1 },
      after: 'Two disks are still fast.',
    },
    {
      before: 'Write again.',
      command: 'kubectl create configmap one-slow',
      until: { type: 'put', plural: 'configmaps' },
      after: 'About as fast as before: nobody had to wait for the slow disk.',
    },
    {
      before: 'Make a second disk slow.',
      command: 'frontdesk learn slow-disk follower',
      order: { type: 'fault', member: 'follower', fault: 'slow disk' },
      until: { type: 'member', state: 'slow disk', away: 2 },
      after: 'Now there is no majority without a slow disk.',
    },
    {
      before: 'Write again.',
      command: 'kubectl create configmap two-slow',
      until: { type: 'answered', verb: 'create', plural: 'configmaps', ms: { atLeast: 350 } },
      after: `Now it took long. Every write of the cluster waits like this one. That is why etcd should have [fast disks](${links.disks}).`,
    },
    {
      before: 'Make them fast again.',
      command: 'frontdesk learn heal',
      order: { type: 'mend', member: 'all' },
      until: { type: 'member', state: 'runs', away: 0 },
      after: 'All disks are fast.',
    },
    {
      before: 'Write something big: a million letters.',
      command:
        "head -c 1000000 /dev/zero | tr '\\0' x > big.txt && kubectl create configmap big --from-file=big.txt",
      until: { type: 'put', plural: 'configmaps', bytes: { atLeast: 900_000 } },
      after: `All of it goes to each member, onto each disk, and to everybody who watches ConfigMaps. etcd [refuses](${links.limits}) what is bigger than 1.5 MB.`,
    },
    {
      before: 'Write ten things, one after the other.',
      command: 'for n in 1 2 3 4 5 6 7 8 9 10; do kubectl create configmap many-$n; done',
      until: { type: 'put', plural: 'configmaps', times: 10 },
      after:
        'Each had to wait for the answer to the one before. Writes that come at the same time, from many clients, share the work of the disks: so many clients can write much more in a second than one.',
    },
  ],
  again: 'kubectl delete configmap all-fast one-slow two-slow big many-{1..10}',
};
