// Builds the 409 Conflict error of a server-side apply. The wording and order match apimachinery's
// managedfields package, because kubectl prints the message verbatim.
import {
  ApiError,
  maxErrorCharacters,
  quote,
  type StatusCause,
} from '../../apimachinery/api-error.ts';
import { compareUtf8 } from '../../apimachinery/utf8-compare.ts';
import { maxFieldErrors } from '../../apimachinery/validation/field-error.ts';
import { difference, isEmpty, pathsOf, countPaths, type FieldSet } from './field-set.ts';
import type { Manager } from './managers.ts';
import { displayPath } from './path-element.ts';

/** The fields that an apply would change, keyed by the ID of the other manager that owns them. */
export type Conflicts = ReadonlyMap<
  string,
  { readonly manager: Manager; readonly fields: FieldSet }
>;

/** Returns the conflicts without the fields in `allowed`. */
export function conflictsOutside(conflicts: Conflicts, allowed: FieldSet): Conflicts {
  const remaining = new Map<string, { manager: Manager; fields: FieldSet }>();
  for (const [id, { manager, fields }] of conflicts) {
    const conflicting = difference(fields, allowed);
    if (!isEmpty(conflicting)) remaining.set(id, { manager, fields: conflicting });
  }
  return remaining;
}

/**
 * Builds the error, with one cause per field, grouped by manager. All conflicts are counted, but
 * the list has the same size limits as validation errors.
 */
export function conflictError(conflicts: Conflicts): ApiError {
  const causes: StatusCause[] = [];
  const lines: string[] = [];
  let count = 0;
  let characters = 0;
  for (const [, { manager, fields }] of [...conflicts].sort(([a], [b]) => compareUtf8(a, b))) {
    lines.push(`conflicts with ${describeManager(manager)}:`);
    count += countPaths(fields);
    for (const path of pathsOf(fields)) {
      if (causes.length >= maxFieldErrors || characters > maxErrorCharacters) break;
      const field = displayPath(path);
      characters += field.length;
      lines.push(`- ${field}`);
      const message = `conflict with ${describeManager(manager)}`;
      causes.push({ reason: 'FieldManagerConflict', message, field });
    }
  }
  if (count > causes.length) lines.push('the others are not listed');
  const [first] = causes;
  const message =
    first !== undefined && count === 1
      ? `Apply failed with 1 conflict: ${first.message}: ${first.field ?? ''}`
      : `Apply failed with ${count} conflicts: ${lines.join('\n')}`;
  return new ApiError(409, 'Conflict', message, { details: { causes } });
}

/**
 * Formats a manager, such as `"kubectl-client-side-apply" using apps/v1`. Only Update managers show
 * their API version.
 */
function describeManager({ name, operation, apiVersion, subresource }: Manager): string {
  const subject =
    subresource === '' ? quote(name) : `${quote(name)} with subresource ${quote(subresource)}`;
  return operation === 'Update' ? `${subject} using ${apiVersion}` : subject;
}
