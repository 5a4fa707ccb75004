// The messages about label keys and values, which Kubernetes 1.35 reworded. Nearly every validator
// can report them, so they are translated on the way out instead of where they are built.
import { Release } from './release.js';
import type { FieldError } from '../apimachinery/validation/field-error.js';

/** Returns an error message or warning in the words of the release. */
export const wordingIn = (release: Release, message: string): string =>
  release.hasRule(35)
    ? message
    : message
        .replace(/(?<=must be no more than (?:63|253) )bytes/, 'characters')
        .replace(': a valid label key must consist of', ': a qualified name must consist of');

export const errorsIn = (release: Release, errors: readonly FieldError[]): FieldError[] =>
  errors.map((error) => ({ ...error, message: wordingIn(release, error.message) }));
