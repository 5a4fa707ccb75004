// A fact is a tag that says where a finding comes from. A check only attaches facts. filters.ts
// reads them, and decides whether the finding is an error, a warning, or not reported.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';

export type Fact =
  /** Helm installs the object. */
  | 'installed-by-helm'
  /** A search has found the chart, as in `validate .`. No path and no `eachValues` names it. */
  | 'unrequested-chart'
  /** The mistake is in a downloaded or pinned chart, which the user cannot edit. */
  | 'in-pulled-chart'
  /** The finding is a warning about a template's output, and is shown at a value or in a helper. */
  | 'placed-outside-template'
  /** The mistake disappears without the release name that `helm template` invents. */
  | 'from-release-name'
  /** The mistake comes from a chart value that is empty, or is a dummy such as `CHANGE_ME`. */
  | 'from-missing-value'
  /** Only the generated values of `allTemplates` show the mistake. */
  | 'from-generated-values'
  /** The mistake disappears if a base file such as `values-common.yaml` is applied first. */
  | 'fixed-by-base-values'
  /** The mistake disappears if another file, such as `values-dev.yaml`, is applied first. */
  | 'fixed-by-other-values'
  /** The mistake depends on a value such as `$HOST` or `__HOST__`. */
  | 'from-placeholder'
  /** The file is a patch that no kustomization lists. */
  | 'unused-patch'
  /** No kustomization lists the file, although it lies among listed ones and has Flux objects. */
  | 'unlisted-flux-file'
  /** No cluster applies the delivery. */
  | 'undeployed-delivery'
  /** Something that was not rendered may supply what a delivery lacks. */
  | 'may-be-supplied'
  /** These three say what a `missing-reference` lacks, because `try` has a name for each. */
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
