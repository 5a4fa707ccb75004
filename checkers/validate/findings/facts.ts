// A check reports each mistake with the facts about its source. filters.ts decides what they mean.
import type { Diagnostic } from '../../../client/diagnostics/diagnostic.js';

export type Fact =
  /** Helm installs the object. */
  | 'installed-by-helm'
  /** The user has asked for the chart neither with a path nor with `eachValues`. */
  | 'unrequested-chart'
  /** The mistake is in the text of a pulled chart. */
  | 'in-pulled-chart'
  /** The mistake disappears without the release name that `helm template` invents. */
  | 'from-release-name'
  /** The faulty output comes from a value that the case lacks, or of which it has only a dummy. */
  | 'from-missing-value'
  /** Only the generated values of `allTemplates` show the mistake. */
  | 'from-generated-values'
  /** The mistake disappears on top of a values file whose name makes it a base. */
  | 'fixed-by-base-values'
  /** The mistake disappears on top of another values file. */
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

/** A diagnostic as a check reports it. No report has the facts. */
export type FoundDiagnostic = Diagnostic & WithFacts;

export const withFact = (diagnostic: FoundDiagnostic, fact: Fact): FoundDiagnostic => ({
  ...diagnostic,
  facts: [...(diagnostic.facts ?? []), fact],
});

export const hasFact = ({ facts }: FoundDiagnostic, fact: Fact): boolean =>
  facts?.includes(fact) === true;
