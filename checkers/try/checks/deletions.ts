// The rule `deletion-hangs`: after the uninstallation, a finalizer keeps a deleted object.
// https://kubernetes.io/docs/concepts/overview/working-with-objects/finalizers/
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { isTerminating } from '../../../apiserver/kinds/objects.js';
import { claimNamesOf } from '../../../simulation/kubelet/attachment.js';
import { labelOf, nameOf, type Entry, type History } from '../history.js';
import { livePods } from '../pods.js';
import type { TryProblem } from '../problem.js';

/** Matches the finalizers that the controllers of Kubernetes itself remove. */
const builtInFinalizer = /^(foregroundDeletion|orphan)$|(^|\.)(kubernetes|k8s)\.io(\/|$)/;

export function* checkDeletions(history: History): Iterable<TryProblem> {
  for (const entry of history.installed) {
    if (entry.isGone || !isTerminating(entry.object)) continue;
    if (entry.type === 'PersistentVolumeClaim') yield* checkClaimInUse(entry, history);
    yield* checkFinalizers(entry, history);
  }
}

/** A claim is protected while a Pod uses it. A Pod that is only still stopping does not count. */
function* checkClaimInUse(claim: Entry, history: History): Iterable<TryProblem> {
  const { name, namespace } = claim.object.metadata;
  const pod = livePods(history, namespace).find((it) => claimNamesOf(it).includes(name));
  if (pod === undefined) return;
  const user = history.ownerOf(pod)?.object ?? pod;
  yield {
    rule: 'deletion-hangs',
    object: nameOf(claim),
    message: `its deletion hangs, because ${labelOf(user)} remains and still uses it`,
    advice: '; delete that too, as with a helm.sh/hook-delete-policy',
  };
}

function* checkFinalizers(entry: Entry, history: History): Iterable<TryProblem> {
  const { finalizers = [] } = entry.object.metadata;
  const foreign = finalizers.filter((name) => !builtInFinalizer.test(name));
  if (foreign.length === 0) return;
  const crd = history
    .list('CustomResourceDefinition')
    .find(({ object }) => getString(object, 'spec', 'group') === entry.resource?.group);
  const hasRemovedWorkload = history.list('Deployment').some((it) => it.isUserCreated && it.isGone);
  const isOperatorRemoved = crd?.isUserCreated === true && hasRemovedWorkload;
  yield {
    rule: 'deletion-hangs',
    object: nameOf(entry),
    message: `its deletion waits for a controller to remove the finalizer ${foreign.join(', ')}`,
    advice: ', but the operator is uninstalled with it; delete it first, as in a pre-delete hook',
    cause: { type: 'finalizer', isOperatorRemoved },
  };
}
