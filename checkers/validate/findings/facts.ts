// A fact is a tag that says where a finding comes from. A check only attaches facts. filters.ts
// reads them, and decides whether the finding is an error, a warning, or not reported. For example,
// a deprecated field in a downloaded chart gets `in-pulled-chart`, and a filter drops that warning
// because the user cannot fix it.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.ts';

export type Fact =
  /** Helm installs the object, so the size limit of `kubectl apply` does not hold for it. */
  | 'installed-by-helm'
  /**
   * The mistake is in a chart that was downloaded or is pinned to a commit, so the user cannot edit
   * it.
   */
  | 'in-pulled-chart'
  /**
   * A warning about a template's output is shown in a values file or a helper.
   */
  | 'placed-outside-template'
  /**
   * The made-up Helm release name `release-name` causes the mistake, such as a name that is too
   * long.
   */
  | 'from-release-name'
  /** The mistake comes from a chart value that is empty, or is a dummy such as `CHANGE_ME`. */
  | 'from-missing-value'
  /**
   * The mistake appears only with the values that --all-templates makes up to enable a template.
   */
  | 'from-generated-values'
  /**
   * A mistake with `values-prod.yaml` disappears if Helm is also given a base file, such as
   * `values-common.yaml`.
   */
  | 'fixed-by-base-values'
  /**
   * A mistake with `values-prod.yaml` disappears if Helm is also given the values of another
   * environment, such as `values-dev.yaml`.
   */
  | 'fixed-by-other-values'
  /** The mistake depends on a value such as `$HOST` or `__HOST__`. */
  | 'from-placeholder'
  /** The file is a patch that no kustomization lists. */
  | 'unused-patch'
  /**
   * The file has Flux objects, and no kustomization lists it. Another file in the same directory is
   * listed.
   */
  | 'unlisted-flux-file'
  /** The finding is in a delivery (a Flux or Argo CD object) that no cluster applies. */
  | 'undeployed-delivery'
  /** A delivery lacks something, such as a Secret, that an unrendered source may supply. */
  | 'may-be-supplied'
  /**
   * The `refers-to-` facts say what a `missing-reference` refers to. They let --ignore accept the
   * rule names of `try`, such as `missing-secret`.
   */
  | 'refers-to-configmap'
  | 'refers-to-secret'
  | 'refers-to-key';

export interface WithFacts {
  readonly facts?: readonly Fact[] | undefined;
}

/** A diagnostic as a check returns it. The facts are removed before it goes into the report. */
export type FoundDiagnostic = Diagnostic & WithFacts;

export const withFact = (diagnostic: FoundDiagnostic, fact: Fact): FoundDiagnostic => ({
  ...diagnostic,
  facts: [...(diagnostic.facts ?? []), fact],
});

export const hasFact = ({ facts }: FoundDiagnostic, fact: Fact): boolean =>
  facts?.includes(fact) === true;
