// The messages about label keys and values, which Kubernetes 1.35 reworded. Nearly every validator
// can report them, so they are rewritten for the response, and not where they are built.
import type { Release } from './release.js';
import type { FieldError } from '../apimachinery/validation/field-error.js';

/** Rewrites an error message or warning to match the release. */
export const rewordMessage = (release: Release, message: string): string =>
  release.hasRule(35)
    ? message
    : message
        .replace(/(?<=must be no more than (?:63|253) )bytes/, 'characters')
        .replace(': a valid label key must consist of', ': a qualified name must consist of');

export const rewordErrors = (release: Release, errors: readonly FieldError[]): FieldError[] =>
  errors.map((error) => ({ ...error, message: rewordMessage(release, error.message) }));
