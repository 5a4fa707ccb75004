// Validation of a whole object: the schema's constraints, the metadata's, the kind's own rules; all violations
// in one 422.
import { errorCharactersMax } from '../apimachinery/api-error.js';
import { invalid, invalidObject, violationsMax, type FieldError } from '../apimachinery/validation/field-error.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { validateObjectMeta } from '../apimachinery/validation/object-meta.js';
import type { Resource } from '../kinds/resource.js';
import { inLaterTurns } from '../../runtime/scheduler/yield.js';
import type { RestDeps, WriteCall } from './rest-deps.js';

/** What an update changes, and through which endpoint. */
interface Updated {
  readonly subresource: string | undefined;
  readonly old: KubeObject;
}

export function structuralErrors(
  rest: RestDeps,
  resource: Resource,
  object: KubeObject,
  update?: Updated,
): FieldError[] {
  refuseOtherKind(resource, object);
  return [
    ...validateObjectMeta(object.metadata, {
      namespaced: resource.scope === 'Namespaced',
      nameKind: resource.strategy.name ?? 'dns-subdomain',
      field: 'metadata',
      anyFinalizer: !rest.types.isBuiltIn(resource.schema) || isServedApart(resource),
    }),
    ...contentErrors(rest, resource, object, update),
  ];
}

function contentErrors(
  { validator }: RestDeps,
  { isCustom, schema }: Resource,
  object: KubeObject,
  update: Updated | undefined,
): FieldError[] {
  if (isCustom !== true) return validator.validate(object, schema);
  return update?.subresource === 'status'
    ? validator.validateStatus(object, schema, update.old)
    : validator.validate(object, schema, update?.old);
}

/** What leaves nothing to judge by. */
const hopeless: ReadonlySet<FieldError['reason']> = new Set([
  'FieldValueRequired',
  'FieldValueTooLong',
  'FieldValueTooMany',
  'FieldValueTypeInvalid',
]);

/** Of a custom resource also a value that is none of those its schema lists. */
const isHopeless = ({ reason }: FieldError, isCustom: boolean): boolean =>
  hopeless.has(reason) || (isCustom && reason === 'FieldValueNotSupported');

const notChecked =
  'some validation rules were not checked because the object was invalid; correct the existing errors to complete validation';

/** The kind's rules that take long, a turn of the event loop after the other. */
export async function ruleErrors(
  { resource, call }: WriteCall,
  object: KubeObject,
  old: KubeObject | undefined,
  found: readonly FieldError[],
): Promise<readonly FieldError[]> {
  const { rules } = resource.strategy;
  if (rules === undefined) return [];
  const isCustom = resource.isCustom === true;
  if (found.some((error) => isHopeless(error, isCustom)))
    return isCustom ? [invalid('<nil>', null, notChecked)] : [];
  return inLaterTurns(
    rules(object, old, (text) => {
      call.warn(text);
    }),
    call.signal,
  );
}

/** Whoever is refused after this hears it, too. It looks at as much as the kind's rules, and so has a turn of its own. */
export async function warn(
  { resource, call, turns }: WriteCall,
  object: KubeObject,
  old: KubeObject | undefined,
): Promise<void> {
  await turns.next();
  for (const text of resource.strategy.warnings?.(object, old) ?? []) call.warn(text);
  await turns.next();
}

/** In a real cluster two other servers answer for these groups, which know of no standard finalizers. */
const isServedApart = ({ group }: Resource): boolean =>
  group === 'apiextensions.k8s.io' || group === 'apiregistration.k8s.io';

/** Only a custom resource comes so far: Go has no type for it whose decoder would refuse another kind. */
function refuseOtherKind(
  { group, kind, isCustom }: Resource,
  { kind: given, metadata }: KubeObject,
): void {
  if (isCustom !== true || given === kind) return;
  const error = invalid('kind', given, `must be ${kind}`);
  throw invalidObject({ group, kind: given }, metadata.name ?? '', [error]);
}

/** With more violations than are told already, a kind's own rules need not look at each of a million items. */
export function refuseHopeless(
  resource: Resource,
  object: KubeObject,
  errors: readonly FieldError[],
): void {
  if (errors.length >= violationsMax) refuseInvalid(resource, object, errors);
}

/** Beyond what is told, as some are found twice. */
const lookedAtTimes = 4;

/**
 * The violations that may come to be told, and one more if there are others. Fields of a custom resource may have names as long
 * as the body: to compare a thousand of those takes seconds.
 */
function lookedAt(errors: readonly FieldError[]): readonly FieldError[] {
  let characters = 0;
  const end = errors.findIndex(({ field, message }, index) => {
    const isFull =
      index >= lookedAtTimes * violationsMax || characters > lookedAtTimes * errorCharactersMax;
    characters += field.length + message.length;
    return isFull;
  });
  return end < 0 ? errors : errors.slice(0, end + 1);
}

/** The same violation found by two of the sources counts once. */
export function refuseInvalid(
  kind: Pick<Resource, 'group' | 'kind'>,
  object: KubeObject,
  errors: readonly FieldError[],
): void {
  if (errors.length === 0) return;
  const seen = new Set<string>();
  const distinct = lookedAt(errors).filter(({ field, message }) => {
    const text = `${field}: ${message}`;
    return !seen.has(text) && seen.add(text);
  });
  throw invalidObject(kind, object.metadata.name ?? '', distinct);
}
