import type { ClusterState, ObjectName } from './cluster-state.ts';
import { condition, controllersAreStopped, hasFaults, isAbsent, isWatched } from './conditions.ts';
import type { Condition, Lesson } from './lesson.ts';
import { links } from './links.ts';
import { reached, reported, request, responded, switchedControllers } from './results.ts';

/**
 * Returns a shell loop that creates a Pod each time it finds none in cache.txt. Watch events are held
 * while it runs, so its result does not depend on the machine's speed.
 */
const controllerLoop = (prefix: string, podName: string): string =>
  `for i in 1 2 3; do grep -q ${prefix} cache.txt || kubectl run ${podName} --image=nginx; done`;

const naivePods = ['pods/naive-1', 'pods/naive-2', 'pods/naive-3'] as const;

/** The console's own watch can be held too. It then knows a new Pod only from its request. */
const countStored = (cluster: ClusterState, names: readonly ObjectName[]): number =>
  names.filter((name) => cluster.objectOf(name).version > 0 || cluster.hasUnreportedWrite(name))
    .length;

const hasNone = (...names: readonly ObjectName[]): Condition =>
  condition((cluster) => countStored(cluster, names) === 0, 'The controller has already run.');

export const staleCaches: Lesson = {
  title: 'Why controllers must tolerate stale caches',
  minutes: 5,
  focus: 'controllers',
  goal: 'Write a controller that creates too many Pods, see why, and fix it.',
  introduction: `A [controller](${links.controller}) does not ask the API server each time it needs an object. It reads its own cache, which a [watch](${links.watch}) keeps up to date. The cache is always a little behind: usually by milliseconds, and under load by seconds. In this lesson, the cache is a file and the controller is a shell loop.`,
  needs: 'members',
  showsCache: true,
  steps: [
    {
      instruction: 'Stop the built-in controllers.',
      command: 'frontdesk learn stop-controllers',
      requires: [isAbsent(...naivePods, 'pods/fixed')],
      result: [switchedControllers(false)],
      explanation: 'Only your controller will write.',
    },
    {
      instruction: 'In a second terminal, start the cache. Leave the command running.',
      command: 'kubectl get pods --watch -o name | tee cache.txt',
      keepsRunning: true,
      requires: [controllersAreStopped],
      result: [responded(200, request('watch', 'pods')), reached(isWatched('pods'))],
      explanation: 'The watch adds the name of each new Pod to `cache.txt`.',
    },
    {
      instruction: 'In your first terminal, hold all watch events, as an overloaded server would.',
      command: 'frontdesk learn stall-watches',
      requires: [isWatched('pods')],
      result: [reported('executed', ({ command }) => command === 'stall')],
      explanation: 'From now on, the cache learns of no change.',
    },
    {
      instruction:
        'Run the controller. It wants one Pod. It looks in its cache three times, and creates a Pod with a new name if it finds none.',
      prediction: {
        question: 'How many Pods will it create?',
        choices: ['One.', 'Three.', 'None.'],
        answer: 1,
      },
      command: controllerLoop('naive', 'naive-$i'),
      faults: ['watch delay'],
      requires: [isWatched('pods'), hasNone(...naivePods)],
      result: [
        ({ cluster }) => countStored(cluster, naivePods) > 0,
        ({ cluster }) => countStored(cluster, naivePods) === 3,
      ],
      explanation:
        'The first row, named after your client, is your controller. The first Pod was stored at once, but the cache is stale: the controller saw no Pod, and created another each time it looked.',
    },
    {
      instruction:
        'Fix the controller: give the Pod the same name every time. The cache is as stale as before.',
      command: controllerLoop('fixed', 'fixed'),
      requires: [isWatched('pods'), hasNone('pods/fixed')],
      result: [
        ({ cluster }) => countStored(cluster, ['pods/fixed']) === 1,
        responded(409, request('create', 'pods')),
      ],
      explanation:
        'The controller still tried three times, but a key can be created only once. The API server rejected each repeat with `409 Conflict` (AlreadyExists), so there is exactly one such Pod.',
    },
    {
      instruction: 'Let the watch events arrive.',
      command: 'frontdesk learn heal',
      requires: [isWatched('pods')],
      result: [reached(hasFaults())],
      explanation:
        'The cache has caught up. Point at each column to compare the store with the cache at that time. Then stop the watch with Ctrl-C.',
    },
  ],
  recap:
    'A cache can lack even the controller’s own last write. Make each write safe to repeat, and let the API server decide: a fixed name protects a create, and a resourceVersion protects an update.',
  realCluster:
    'Informers are such caches. The StatefulSet controller uses fixed names. The ReplicaSet controller generates names, so it counts the Pods that it expects, and creates no more until its watch has reported them.',
  cleanup: 'kubectl delete pod fixed naive-{1..3} --ignore-not-found --force; rm -f cache.txt',
};
