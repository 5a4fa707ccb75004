import type { Lesson } from './lesson.js';
import { links } from './links.js';

const applyRed = 'kubectl apply --server-side --field-manager=ci -f paint.yaml';
const applyBlue =
  'sed s/red/blue/ paint.yaml | kubectl apply --server-side --field-manager=ops -f -';
const showManagers = `frontdesk inspect configmap/paint -o pretty --show-managed-fields | grep -E 'mod_revision|manage|data:|color'`;

export const whatApplyStores: Lesson = {
  title: 'What apply stores',
  minutes: 3,
  focus: 'store',
  goal: 'See how the API server knows which client owns a field.',
  introduction: `With [server-side apply](${links.apply}), each client, called a field manager, sends only the fields that it wants to set.`,
  steps: [
    {
      instruction: 'Apply a ConfigMap as the manager `ci`.',
      command: `printf 'apiVersion: v1\\nkind: ConfigMap\\nmetadata: {name: paint}\\ndata: {color: red}\\n' > paint.yaml && ${applyRed} && ${showManagers}`,
      completesOn: { type: 'put', plural: 'configmaps', version: 1 },
      explanation:
        'The stored object has `managedFields`, which list each manager’s fields. `ci` owns `color`, written as `f:color`.',
    },
    {
      instruction: 'Apply the same file again.',
      prediction: {
        question: 'Does the store get a new revision?',
        choices: ['Yes.', 'No.'],
        answer: 1,
      },
      command: `${applyRed} && ${showManagers}`,
      completesOn: { type: 'response', verb: 'patch', plural: 'configmaps', code: 200 },
      explanation:
        'The result equals the stored object, so nothing is written. `mod_revision` is unchanged, and no watch gets an event.',
    },
    {
      instruction: 'As the manager `ops`, apply another color.',
      command: applyBlue,
      completesOn: { type: 'response', verb: 'patch', plural: 'configmaps', code: 409 },
      explanation:
        'The response is `409 Conflict`, because `ci` owns the field. Unlike with a stale resourceVersion, a retry fails too.',
    },
    {
      instruction: 'Take the field over with `--force-conflicts`.',
      command: `${applyBlue} --force-conflicts && ${showManagers}`,
      completesOn: { type: 'put', plural: 'configmaps', version: { atLeast: 2 } },
      explanation:
        'One write changed the value and its owner. `ci` owns nothing now, so its entry is gone.',
    },
  ],
  recap:
    'Ownership is stored inside the object. Applying another value to another manager’s field is a conflict, and an apply that changes nothing writes nothing.',
  realCluster:
    'Use `kubectl get -o yaml --show-managed-fields`. Without `--server-side`, kubectl stores your manifest in the `last-applied-configuration` annotation, and reports no such conflict.',
  cleanup: 'kubectl delete configmap paint --ignore-not-found; rm -f paint.yaml',
};
