import { exists, hasThreeMembers, isAbsent } from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import { became, created, reported, request, responded, restarted } from './results.ts';

export const replicationAndQuorum: Lesson = {
  title: 'Raft: replication and quorum',
  minutes: 8,
  focus: 'raft',
  goal: 'Find out how many members can fail before writes stop.',
  introduction: `This store has three [members](${links.members}), servers that each keep a full copy of the data. They use [Raft](${links.raft}) to reach consensus, that is, to agree on one ordered log of writes. One member, the leader, copies each log entry to the others, the followers. This is replication. The leader’s new entry is committed, or final, once a quorum has it on disk. A quorum is a majority: two of three.`,
  needs: 'members',
  requires: [hasThreeMembers],
  steps: [
    {
      instruction:
        'A write takes only milliseconds. To look at one, hold the next write just before the leader hears back from the followers.',
      command: 'frontdesk learn hold followers',
      control: { type: 'hold', breakpoint: 'followers', client: 'kubectl' },
      requires: [isAbsent('configmaps/three-disks', 'configmaps/two-disks')],
      result: [reported('armed', ({ breakpoints }) => breakpoints.includes('followers'))],
      explanation:
        'Nothing is held yet. The console has a column for each member, headed by its role and its log. Messages appear below, with time running down.',
    },
    {
      instruction: 'In a second terminal, create a ConfigMap. The command will wait.',
      command: 'kubectl create configmap three-disks',
      keepsRunning: true,
      faults: ['breakpoint'],
      requires: [isAbsent('configmaps/three-disks')],
      result: [reported('armed'), reported('held', ({ breakpoint }) => breakpoint === 'followers')],
      explanation:
        'The leader sent the new entry to both followers. Each square is an entry in one member’s log, numbered by its index. All three members have it, but each follower’s `ack` (acknowledgment) is held, so the leader knows only of its own copy: 1 of 3. The entry is not committed, and the revision has not changed.',
    },
    {
      instruction: 'Back in your first terminal, release the write.',
      command: 'frontdesk learn release',
      control: { type: 'release', id: '' },
      faults: ['held write'],
      result: [
        reported('executed', ({ command }) => command === 'release'),
        responded(201, request('create', 'configmaps')),
      ],
      explanation:
        'The acknowledgments told the leader that a quorum has the entry. It committed and applied it, told the followers (`commit`, in an empty `append`), and responded to `kubectl`. The log index differs from the revision because some entries change no key.',
      etcdctl: {
        purpose: 'To list the members with etcdctl:',
        command: 'etcdctl member list -w table',
      },
    },
    {
      instruction: 'Kill a follower. Its process stops without a clean shutdown, as in a crash.',
      command: 'frontdesk learn kill follower',
      control: { type: 'fault', member: 'follower', fault: 'kill' },
      faults: [],
      requires: [exists('configmaps/three-disks')],
      result: [became('down', 'follower')],
      explanation:
        'Two of the three members are up. The leader’s heartbeats to the third are lost, as the console shows with a cross.',
    },
    {
      instruction: 'Write again.',
      command: 'kubectl create configmap two-disks',
      faults: ['killed member'],
      requires: [isAbsent('configmaps/two-disks')],
      result: [created('configmaps/two-disks')],
      explanation:
        'One follower acknowledged the entry. The write is committed, because two members are still a quorum. The third log lacks the entry.',
    },
    {
      instruction: 'Kill the other follower.',
      command: 'frontdesk learn kill follower',
      control: { type: 'fault', member: 'follower', fault: 'kill' },
      result: [became('down', 'follower')],
      explanation:
        'One member is not a quorum. It cannot tell whether the others have crashed or are running behind a network failure (a partition), so it stops acting as the leader. Its requests for votes (`pre-vote?`) are lost.',
    },
    {
      instruction: 'Try another write. The response can take several seconds.',
      command: 'kubectl create configmap one-disk',
      faults: ['killed member', 'killed member'],
      result: [responded('server error', ({ verb }) => verb === 'create')],
      explanation: `The write fails, because nothing can be committed [without a quorum](${links.failures}). Only one side of a partition can have a majority, so two sides never commit conflicting writes.`,
    },
    {
      instruction: 'Try a read.',
      prediction: {
        question: 'The remaining member has all the data. Will the read succeed?',
        choices: ['Yes, reads need no quorum.', 'No, it fails too.'],
        answer: 1,
      },
      command: 'kubectl get configmaps',
      result: [responded('server error', ({ verb }) => verb === 'list')],
      explanation:
        'The member has a copy of the data, but without a quorum it cannot know that the copy is current.',
    },
    {
      instruction: 'Restart both members. They take several seconds to start and elect a leader.',
      command: 'frontdesk learn heal',
      control: { type: 'heal', member: 'all' },
      result: [restarted],
      explanation:
        'As soon as a second member answers (`granted`), there is a quorum. The members elect a leader again (`elected`), and it replicates the entries that a member missed.',
    },
    {
      instruction:
        'Check which of the three writes were stored. If there is no leader yet, try again.',
      command: 'kubectl get configmaps',
      faults: [],
      requires: [exists('configmaps/three-disks'), exists('configmaps/two-disks')],
      result: [responded(200, request('list', 'configmaps'))],
      explanation:
        '`three-disks` and `two-disks` exist, because an acknowledged write is committed. `one-disk` may or may not exist: if it reached the log before the error, it can be committed later.',
    },
  ],
  recap:
    'A write needs a quorum. Three members tolerate one failure, and five tolerate two. Four tolerate only one, which is why clusters have an odd number of members. A quorum alone commits only an entry of the leader’s current term, the period since its election. An entry from an earlier term is committed when a quorum has a later entry of the current term.',
  realCluster:
    'etcd follows the same rules. Its members run on separate machines, so that the cluster survives the loss of one (high availability). Here all three share your machine.',
  experiments: ['figure-8'],
  cleanup: 'kubectl delete configmap three-disks two-disks one-disk --ignore-not-found',
};
