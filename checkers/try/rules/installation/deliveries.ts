// The rules about how Flux and Argo CD deliver a repository. installers/gitops/ reports them.
import type { Rule } from '../rule.ts';

/** https://fluxcd.io/flux/components/kustomize/kustomizations/#dependencies */
export const impossibleOrderRule: Rule = {
  name: 'impossible-order',
  severity: 'error',
  summary: 'A delivery or a sync wave needs something that comes only after it.',
  example:
    'Two Kustomizations depend on each other, or one has a custom resource beside the HelmRelease with its CRD.',
  fix: 'Deliver what is needed first.',
};

export const misspelledFieldRule: Rule = {
  name: 'misspelled-field',
  severity: 'warning',
  summary:
    'A Flux or Argo CD object without its CRD has an unknown field that resembles a known one.',
  example: 'A HelmRelease has `spec.value`.',
  fix: 'Correct the field.',
};

/** A failure that no assumption or option accepts is one of the report's `errors`, and not a finding. */
export const deliveryFailedRule: Rule = {
  name: 'delivery-failed',
  severity: 'error',
  summary: 'A delivery fails in both versions, or because of a substitute.',
  example: 'With `--only-new-findings`, both versions of a release have `memory: 64MB`.',
  fix: 'Follow the message.',
};
