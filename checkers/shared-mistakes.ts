// The mistakes that `try` and `validate` both find, but under different names. The --ignore of each
// command also takes the other's name, which then accepts only that mistake. For example,
// `validate --ignore image-not-matched` does not accept the `no-effect` of a patch.
import type { DiagnosticCode } from '../client/diagnostics/codes.ts';

interface SharedMistake {
  /** The name in `try`. */
  readonly rule: string;
  /** The name in `validate`. */
  readonly code: DiagnosticCode;
  /** Describes the mistake for the reference, in Markdown. */
  readonly summary: string;
}

export const sharedMistakes = [
  {
    rule: 'image-not-matched',
    code: 'no-effect',
    summary: 'An entry of `images` matches no container.',
  },
  {
    rule: 'too-large-for-apply',
    code: 'too-large-to-apply',
    summary: 'An object is too large for client-side apply.',
  },
  {
    rule: 'kubernetes-version',
    code: 'dropped-field',
    summary: 'The Kubernetes release drops a field.',
  },
  {
    rule: 'misspelled-field',
    code: 'unknown-field',
    summary: 'A delivery without its CRD has a misspelled field.',
  },
  {
    rule: 'variable-not-expanded',
    code: 'undefined-variable',
    summary: 'Flux replaces an undefined variable with an empty string.',
  },
  { rule: 'missing-path', code: 'missing-file', summary: 'The path of a delivery does not exist.' },
  {
    rule: 'missing-configmap',
    code: 'missing-reference',
    summary: 'A delivery names a ConfigMap that does not exist.',
  },
  {
    rule: 'missing-secret',
    code: 'missing-reference',
    summary: 'A delivery names a Secret that does not exist.',
  },
  {
    rule: 'missing-key',
    code: 'missing-reference',
    summary: 'A `valuesFrom` entry names a key that does not exist.',
  },
] as const satisfies readonly SharedMistake[];

export type SharedRuleName = (typeof sharedMistakes)[number]['rule'];
