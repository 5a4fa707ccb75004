// The messages about label keys and values, which Kubernetes 1.35 reworded. Nearly every validator
// can report them, so they are rewritten for the response, and not where they are built.
import type { Release } from './release.ts';
import type { FieldError } from '../apimachinery/validation/field-error.ts';
import { earlierLabelMessages } from '../apimachinery/validation/names.ts';

/** Rewrites an error message or warning to match the release. */
export function rewordMessage(release: Release, message: string): string {
  if (release.hasRule(35)) return message;
  let reworded = message;
  for (const [current, earlier] of earlierLabelMessages)
    reworded = reworded.replaceAll(current, earlier);
  return reworded;
}

export const rewordErrors = (release: Release, errors: readonly FieldError[]): FieldError[] =>
  errors.map((error) => ({ ...error, message: rewordMessage(release, error.message) }));
