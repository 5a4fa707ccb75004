// Lists the problems of the kustomization files themselves, such as a missing file, a failed build
// or a remote base. Each is reported at an entry such as `resources[2]`.
import { quote } from '../../../client/diagnostics/wording.ts';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.ts';
import { noProgramReason } from '../../repository/kustomize/program.ts';
import type { BuildBlocker } from '../../repository/kustomize/tree.ts';
import { portableNameOf } from '../../repository/files/working-directory.ts';
import { explainBuildFailure, isEmptyTop, lacksObjectAtTop } from './build-failure.ts';
import type { SelectedTree } from './select-trees.ts';
import { findOversizedResource, type TreeOutcome } from './tree-outcome.ts';

/** Returns the reasons why a tree was not built, or why its build has failed. */
export function listBuildProblems(
  { tree, index, delivery, findDeliveryWithComponents }: SelectedTree,
  outcome: TreeOutcome,
): KustomizeProblem[] {
  // If the tree was built for a Flux or Argo CD object, deployed/delivery-checks.ts reports the
  // problems of that build.
  if (delivery !== undefined) return [];
  if (outcome.type === 'no-program')
    return [toNotBuiltWarning({ at: tree.top.content, reason: noProgramReason })];
  if (outcome.type === 'untrusted')
    return [toNotBuiltWarning({ at: tree.top.content, reason: 'the workspace is not trusted' })];
  if (outcome.type === 'failed') {
    const { reason, hint } = outcome.failure;
    const owner = findDeliveryWithComponents?.();
    // The report lists the delivery as not checked, and an empty kustomization has nothing else.
    if (owner !== undefined && isEmptyTop(reason, tree)) return [];
    if (owner !== undefined && lacksObjectAtTop(reason, tree))
      return [
        toNotBuiltWarning({ at: tree.top.content, reason: `it needs the components of ${owner}` }),
      ];
    return [{ ...explainBuildFailure(reason, tree, index.sources), hint }];
  }
  const oversized = findOversizedResource(tree, index.sources);
  if (oversized !== undefined) {
    const reason = oversized.document.error?.reason ?? '';
    const message = `not built, because of ${portableNameOf(oversized.file)}: ${reason}`;
    return [...tree.mistakes, { at: tree.top.content, code: 'too-large', message }];
  }
  // A build blocker, such as a remote base, is reported only if it has prevented the build. With
  // `-k`, for example, kustomize runs although a base is remote.
  const buildBlockers = outcome.type === 'unbuildable' ? tree.buildBlockers : [];
  return [...tree.mistakes, ...buildBlockers.map(toNotBuiltWarning)];
}

function toNotBuiltWarning(blocker: BuildBlocker): KustomizeProblem {
  const { at, reason, downloadReason, intended: intendedPath } = blocker;
  return {
    at,
    isAtKey: true,
    severity: 'warning',
    code: 'not-built',
    // `downloadReason` is more accurate for `helmCharts`. There, `reason` says that Helm is needed,
    // but `validate` can run Helm and only lacks the chart.
    message: `not built, because ${downloadReason ?? reason}`,
    hint:
      intendedPath === undefined
        ? 'its files are checked alone, so a mistake may go unnoticed'
        : `did you mean ${quote(intendedPath)}?`,
  };
}

/**
 * Reports each file that a kustomization lists from outside its own directory, such as
 * `../shared/pod.yaml`. The finding is a warning, because the user may build with
 * --load-restrictor. With `-k`, which stands for `kubectl apply -k`, it is an error.
 */
export function listRestrictions({
  tree,
  requestedAs,
  delivery,
  mayBeBuiltByFlux,
}: SelectedTree): KustomizeProblem[] {
  if (tree.restricted.length === 0) return [];
  // The user does not run `kubectl apply -k` on a tree that Flux or Argo CD builds.
  if (delivery !== undefined || mayBeBuiltByFlux?.() === true) return [];
  const isArgumentOfK = requestedAs !== undefined;
  return tree.restricted.map(({ at, name }) => ({
    at,
    ...(!isArgumentOfK && { severity: 'warning' }),
    code: 'load-restriction',
    message: `${quote(name)} is outside the kustomization's directory, so kubectl apply -k fails`,
    hint: 'include it through a kustomization of its own, or build with --load-restrictor LoadRestrictionsNone',
  }));
}
