// Records which sources of Flux and Argo CD objects a run has rendered, and which it could not, for
// the report's "Checked" and "Not checked" sections.
//
// It also defines the assumption (a rule that reduces a finding to a note) that an unrendered source
// provides what is missing. For example, a Secret that is missing beside a HelmRelease with a remote
// chart gives only a note, because that chart may have it.
import type { Assumption } from '../../assumptions.js';
import { describeObject, type Coverage } from '../../report.js';
import type { RuleProblem } from '../rules/rule.js';
import { candidateNames } from '../rules/shared/explain-absence.js';
import { findSimilarName } from '../rules/shared/suggest.js';
import type { UnrenderedSource } from '../types.js';

/** A source that was not rendered, with its Flux or Argo CD `object` and the `reason`. */
interface Omission extends UnrenderedSource {
  /** The namespace of the objects that the source would deliver, or `''` if they may be in any. */
  readonly targetNamespace: string;
}

export class GitOpsState {
  /** A line of "Checked" for each source that was rendered. */
  checked: readonly string[] = [];
  notRendered: readonly Omission[] = [];
  /**
   * Maps a Flux or Argo CD object, such as `Application argocd/shop`, to the number of its sources
   * that were rendered when it was first applied. If an upgrade renders fewer, the old version of
   * the others stays installed.
   */
  readonly installedSourceCounts = new Map<string, number>();
  /**
   * The fields of Flux and Argo CD objects that have no effect here, such as `Kustomization.prune`.
   */
  unusedFields: readonly string[] = [];

  get coverage(): Coverage {
    const notChecked = this.notRendered.map(
      ({ object, reason }) => `what ${describeObject(object)} delivers, because ${reason}`,
    );
    if (this.unusedFields.length > 0)
      notChecked.push(`the effect of ${this.unusedFields.join(', ')}`);
    return { checked: this.checked, notChecked };
  }
}

/** The facts about the run that `unrenderedSourceAssumption` needs. */
export interface GitOpsFacts {
  readonly notRendered?: readonly Omission[];
  /** All problems that are being judged. */
  readonly problems?: readonly RuleProblem[];
}

/** Reduces a problem to a note if unrendered sources may provide everything that it lacks. */
export const unrenderedSourceAssumption: Assumption<RuleProblem, GitOpsFacts> = {
  name: 'unrendered-source-provides',
  explain: (problem, facts) => {
    // A workload that is not ready names no missing object, so the problems that block its Pods
    // are judged in its place. If there are none, it has another cause, and stays a finding.
    const problemsToExcuse =
      problem.rule === 'workload-not-ready' ? findBlockingProblems(problem, facts) : [problem];
    const providers = problemsToExcuse.map((it) => findProvider(it, facts));
    const isEverythingProvided = providers.every((provider) => provider !== undefined);
    const [first] = providers;
    if (first === undefined || !isEverythingProvided) return undefined;
    return `${describeObject(first.object)}, which was not rendered, delivers what is missing`;
  },
};

/**
 * The rules for missing objects that always keep a simulated Pod from starting. A missing Secret or
 * ConfigMap does so only with --simulation-strict.
 */
const blockingRules = ['missing-service-account', 'missing-claim'];

/** Returns the problems of the same workload that keep its Pods from starting. */
function findBlockingProblems(
  notReady: RuleProblem,
  { problems = [] }: GitOpsFacts,
): RuleProblem[] {
  const workload = describeObject(notReady.object);
  return problems.filter(
    ({ rule, object }) => blockingRules.includes(rule) && describeObject(object) === workload,
  );
}

/**
 * Returns an unrendered source that may contain the object or the Pods that a problem reports as
 * missing. Returns undefined if the reference looks like a mistake, such as a typo.
 */
function findProvider(
  { cause }: RuleProblem,
  { notRendered = [] }: GitOpsFacts,
): Omission | undefined {
  if (notRendered.length === 0) return undefined;
  if (cause?.type === 'no-matching-pod')
    return cause.isTypo ? undefined : findSourceFor(cause.subject.namespace, notRendered);
  if (cause?.type !== 'missing-object') return undefined;
  // The `subject`, such as a Deployment, refers to the missing `target`, such as a Secret.
  const { subject, target } = cause;
  // An object that has existed at some time in this run did not come from an unrendered source.
  const hasEverExisted =
    subject.snapshot.named(target.kind, target.namespace, target.name).length > 0;
  const isTypo = findSimilarName(target.name, candidateNames(subject, target)) !== undefined;
  return hasEverExisted || isTypo ? undefined : findSourceFor(target.namespace, notRendered);
}

/** Returns a source that may deliver objects to the namespace. */
function findSourceFor(
  namespace: string | undefined,
  sources: readonly Omission[],
): Omission | undefined {
  // Any source may deliver a cluster-scoped object.
  if (namespace === undefined) return sources[0];
  const forThisNamespace = sources.find(({ targetNamespace }) => targetNamespace === namespace);
  const forAnyNamespace = sources.find(({ targetNamespace }) => targetNamespace === '');
  return forThisNamespace ?? forAnyNamespace;
}
