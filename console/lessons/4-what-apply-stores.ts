import { exists, isAbsent } from './conditions.ts';
import type { Lesson } from './lesson.ts';
import { links } from './links.ts';
import { request, responded, typed, wrote } from './results.ts';

const applyRed = 'kubectl apply --server-side --field-manager=ci -f paint.yaml';
const applyBlue = 'kubectl apply --server-side --field-manager=ops -f blue.yaml';

const paint = 'configmaps/paint';
const red = { version: 1, summary: 'color: red' };
const byCi = request('patch', paint, 'fieldManager=ci');
const byOps = request('patch', paint, 'fieldManager=ops');

export const whatApplyStores: Lesson = {
  title: 'What apply stores',
  minutes: 3,
  focus: 'store',
  goal: 'See how the API server knows which client owns a field.',
  introduction: `With [server-side apply](${links.apply}), each client, called a field manager, sends only the fields that it wants to set.`,
  monitor: { type: 'managers', key: '/registry/configmaps/default/paint' },
  steps: [
    {
      instruction: 'Write the manifest of a ConfigMap to a file.',
      command:
        'kubectl create configmap paint --from-literal=color=red --dry-run=client -o yaml > paint.yaml',
      requires: [isAbsent(paint)],
      result: [typed],
      explanation: 'With `--dry-run=client`, nothing is stored yet.',
    },
    {
      instruction: 'Apply it as the manager `ci`.',
      command: applyRed,
      requires: [isAbsent(paint)],
      result: [wrote(paint, red, byCi)],
      explanation:
        'The stored object has `managedFields`, which list each manager’s fields. The table at the bottom of the console shows them: `ci` owns `color`, written as `f:color`.',
    },
    {
      instruction: 'Apply the same file again.',
      prediction: {
        question: 'Does the store get a new revision?',
        choices: ['Yes.', 'No.'],
        answer: 1,
      },
      command: applyRed,
      requires: [exists(paint, red)],
      result: [responded(200, (apply) => byCi(apply) && apply.written === undefined)],
      explanation:
        'The result equals the stored object, so nothing is written. The table has no new revision, and no watch gets an event.',
    },
    {
      instruction: 'Make a copy of the file with another color.',
      command: 'sed s/red/blue/ paint.yaml > blue.yaml',
      result: [typed],
      explanation: 'The two files now disagree about `color`.',
    },
    {
      instruction: 'Apply the copy as the manager `ops`.',
      command: applyBlue,
      requires: [exists(paint, red)],
      result: [responded(409, byOps)],
      explanation:
        'The response is `409 Conflict`, because `ci` owns the field. Unlike with a stale resourceVersion, a retry fails too.',
    },
    {
      instruction: 'Take the field over with `--force-conflicts`.',
      command: `${applyBlue} --force-conflicts`,
      requires: [exists(paint, red)],
      result: [wrote(paint, { summary: 'color: blue' }, byOps)],
      explanation:
        'One write changed the value and its owner. `ci` owns nothing now, so its entry is gone.',
    },
  ],
  recap:
    'Ownership is stored inside the object. Applying another value to another manager’s field is a conflict, and an apply that changes nothing writes nothing.',
  realCluster:
    'Use `kubectl get -o yaml --show-managed-fields`. Without `--server-side`, kubectl stores your manifest in the `last-applied-configuration` annotation, and reports no such conflict.',
  cleanup: 'kubectl delete configmap paint --ignore-not-found; rm -f paint.yaml blue.yaml',
};
