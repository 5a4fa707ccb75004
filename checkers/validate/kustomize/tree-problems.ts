// Lists the problems of a tree's kustomizations, as opposed to those of the objects that they build.
import { quote } from '../../../client/diagnostics/wording.js';
import type { KustomizeProblem } from '../../repository/kustomize/kustomization.js';
import { noProgramReason } from '../../repository/kustomize/program.js';
import type { BuildBlocker } from '../../repository/kustomize/tree.js';
import { explainBuildFailure } from './build-failure.js';
import type { SelectedTree } from './select-trees.js';
import type { TreeOutcome } from './tree-outcome.js';

/** Returns the reasons why a tree was not built, or why its build has failed. */
export function listBuildProblems(
  { tree, index, delivery }: SelectedTree,
  outcome: TreeOutcome,
): KustomizeProblem[] {
  // For a delivery's build, deployed/delivery-checks.ts reports these problems.
  if (delivery !== undefined) return [];
  const notBuilt = ({ at, reason, downloadReason, intended }: BuildBlocker): KustomizeProblem => ({
    at,
    isAtKey: true,
    severity: 'warning',
    code: 'not-built',
    message: `not built, because ${downloadReason ?? reason}`,
    hint:
      intended === undefined
        ? 'its files are checked alone, so a mistake may go unnoticed'
        : `did you mean ${quote(intended)}?`,
  });
  if (outcome.type === 'no-program')
    return [notBuilt({ at: tree.top.content, reason: noProgramReason })];
  if (outcome.type === 'untrusted')
    return [notBuilt({ at: tree.top.content, reason: 'the workspace is not trusted' })];
  if (outcome.type === 'failed') {
    const { reason, hint } = outcome.failure;
    return [{ ...explainBuildFailure(reason, tree, index.sources), hint }];
  }
  const buildBlockers = outcome.type === 'unbuildable' ? tree.buildBlockers : [];
  return [...tree.mistakes, ...buildBlockers.map(notBuilt)];
}

/**
 * Reports the files outside their kustomization's directory. That is only a warning, because the
 * user may build with --load-restrictor. With `-k`, which means `kubectl apply -k`, it is an error.
 */
export function listRestrictions({
  tree,
  requestedAs,
  delivery,
  mayBeBuiltByFlux,
}: SelectedTree): KustomizeProblem[] {
  if (tree.restricted.length === 0 || delivery !== undefined || mayBeBuiltByFlux?.() === true)
    return [];
  return tree.restricted.map(({ at, name }) => ({
    at,
    ...(requestedAs === undefined && { severity: 'warning' }),
    code: 'load-restriction',
    message: `${quote(name)} is outside the kustomization's directory, so kubectl apply -k fails`,
    hint: 'include it through a kustomization of its own, or build with --load-restrictor LoadRestrictionsNone',
  }));
}
