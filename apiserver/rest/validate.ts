// Validates an object against its schema, the metadata rules and the kind's own rules, and reports
// all errors in one 422.
import { maxErrorCharacters } from '../apimachinery/api-error.ts';
import {
  invalid,
  invalidObject,
  maxFieldErrors,
  type FieldError,
} from '../apimachinery/validation/field-error.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { validateObjectMeta } from '../apimachinery/validation/object-meta.ts';
import type { Resource } from '../kinds/resource.ts';
import { runNowOrIncrementally } from '../../runtime/scheduler/yield.ts';
import type { RestDeps } from './rest-deps.ts';
import type { WriteContext } from './write-context.ts';
import type { MaybePromise } from '../../runtime/concurrency/maybe-promise.ts';
import { metadataRules } from './metadata-rules.ts';

/** The old object and the endpoint of an update. */
interface Updated {
  readonly subresource: string | undefined;
  readonly old: KubeObject;
}

export function structuralErrors(
  deps: Pick<RestDeps, 'release' | 'types' | 'validator'>,
  resource: Resource,
  object: KubeObject,
  update?: Updated,
): FieldError[] {
  rejectWrongKind(resource, object);
  const isStatus = update?.subresource === 'status';
  const write = update === undefined ? 'create' : isStatus ? 'status' : 'update';
  const metadataErrors = validateObjectMeta(
    object.metadata,
    metadataRules(resource, write, deps.release),
  );
  return metadataErrors.concat(
    isStatus
      ? deps.validator.validateStatus(object, resource.schema, update.old)
      : deps.validator.validate(object, resource.schema, update?.old),
  );
}

/** Errors that prevent the kind's rules from being evaluated. */
const blockingReasons: ReadonlySet<FieldError['reason']> = new Set([
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
]);

/** For custom resources, an enum violation is blocking too. */
export const isBlocking = ({ reason }: FieldError, isCustom: boolean): boolean =>
  blockingReasons.has(reason) || (isCustom && reason === 'FieldValueNotSupported');

const notChecked =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';

/** Runs the kind's expensive rules incrementally, yielding to the event loop. */
export function ruleErrors(
  { deps, resource, request }: WriteContext,
  object: KubeObject,
  old: KubeObject | undefined,
  found: readonly FieldError[],
): MaybePromise<readonly FieldError[]> {
  const { validateCel } = resource.strategy;
  if (validateCel === undefined) return [];
  const isCustom = resource.isCustom === true;
  if (found.some((error) => isBlocking(error, isCustom)))
    return isCustom ? [invalid('<nil>', null, notChecked)] : [];
  return runNowOrIncrementally(
    validateCel(
      object,
      old,
      (text) => {
        request.warn(text);
      },
      deps.release,
    ),
    request,
  );
}

/** Only custom resources need this check, because the decoder rejects a wrong built-in kind. */
function rejectWrongKind(
  { group, kind, isCustom }: Resource,
  { kind: actualKind, metadata }: KubeObject,
): void {
  if (isCustom !== true || actualKind === kind) return;
  const error = invalid('kind', actualKind, `must be ${kind}`);
  throw invalidObject({ group, kind: actualKind }, metadata.name ?? '', [error]);
}

/** Fails early at the error limit, so that the kind's rules need not scan a huge invalid object. */
export function throwIfTooManyErrors(
  resource: Resource,
  object: KubeObject,
  errors: readonly FieldError[],
): void {
  if (errors.length >= maxFieldErrors) throwIfInvalid(resource, object, errors);
}

/** Deduplication examines this multiple of the reported limits, since some errors occur twice. */
const dedupeFactor = 4;

/**
 * Returns the errors that could be reported, plus one if there are more. Custom resource field
 * names can be as long as the body, and comparing 1,000 of those takes seconds.
 */
function limitErrors(errors: readonly FieldError[]): readonly FieldError[] {
  let characters = 0;
  const end = errors.findIndex(({ field, message }, index) => {
    const isFull =
      index >= dedupeFactor * maxFieldErrors || characters > dedupeFactor * maxErrorCharacters;
    characters += field.length + message.length;
    return isFull;
  });
  return end < 0 ? errors : errors.slice(0, end + 1);
}

/** Throws a 422 with the deduplicated errors, if there are any. */
export function throwIfInvalid(
  kind: Pick<Resource, 'group' | 'kind'>,
  object: KubeObject,
  errors: readonly FieldError[],
): void {
  if (errors.length === 0) return;
  const seen = new Set<string>();
  const distinct = limitErrors(errors).filter(({ field, message }) => {
    const text = `${field}: ${message}`;
    return !seen.has(text) && seen.add(text);
  });
  throw invalidObject(kind, object.metadata.name ?? '', distinct);
}
