// Conflicts of a server-side apply: fields it would change that other managers own, and the 409 that names them.
// Wording and order are those of apimachinery's managedfields package; kubectl prints them as they are.
import { ApiError, errorCharactersMax, quote, type StatusCause } from '../../apimachinery/api-error.js';
import { compareText } from '../../apimachinery/utf8-compare.js';
import { violationsMax } from '../../apimachinery/validation/field-error.js';
import { difference, isEmpty, pathsOf, sizeOf, type FieldSet } from './field-set.js';
import type { Manager } from './managers.js';
import { displayPath } from './path-element.js';

/** Fields that others own and an apply would change. */
export type Conflicts = ReadonlyMap<
  string,
  { readonly manager: Manager; readonly fields: FieldSet }
>;

/** Without the fields that may be taken over anyway. */
export function conflictsOutside(conflicts: Conflicts, allowed: FieldSet): Conflicts {
  const left = new Map<string, { manager: Manager; fields: FieldSet }>();
  for (const [id, { manager, fields }] of conflicts) {
    const contested = difference(fields, allowed);
    if (!isEmpty(contested)) left.set(id, { manager, fields: contested });
  }
  return left;
}

/** One cause a field, grouped by manager. All are counted, but no more listed than of other violations. */
export function conflictError(conflicts: Conflicts): ApiError {
  const causes: StatusCause[] = [];
  const lines: string[] = [];
  let count = 0;
  let characters = 0;
  for (const [, { manager, fields }] of [...conflicts].sort(([a], [b]) => compareText(a, b))) {
    lines.push(`conflicts with ${describe(manager)}:`);
    count += sizeOf(fields);
    for (const path of pathsOf(fields)) {
      if (causes.length >= violationsMax || characters > errorCharactersMax) break;
      const field = displayPath(path);
      characters += field.length;
      lines.push(`- ${field}`);
      const message = `conflict with ${describe(manager)}`;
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

/** `"kubectl-client-side-apply" using apps/v1`; the version only of updates. */
function describe({ name, operation, apiVersion, subresource }: Manager): string {
  const subject =
    subresource === '' ? quote(name) : `${quote(name)} with subresource ${quote(subresource)}`;
  return operation === 'Update' ? `${subject} using ${apiVersion}` : subject;
}
