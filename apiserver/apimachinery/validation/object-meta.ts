// Validates ObjectMeta with kube-apiserver's messages. Field types are already checked by the
// decoder. An update must pass both validateObjectMeta and validateObjectMetaUpdate.
import {
  forbiddenField,
  invalid,
  required,
  tooLong,
  maxFieldErrors,
  type FieldError,
} from './field-error.ts';
import { parseApiVersion, type ObjectMeta, type OwnerReference } from '../kube-object.ts';
import {
  adviseName,
  checkName,
  validateDns1123Label,
  validateLabelValue,
  validateQualifiedName,
  type NameKind,
} from './names.ts';
import { equalJson } from '../json/json.ts';

export interface MetaRules {
  readonly namespaced: boolean;
  readonly nameKind: NameKind;
  /** Also checks `generateName` as a path segment, as kube-apiserver does in each update. */
  readonly isUpdate?: boolean;
  /** Path of the metadata, usually `metadata`. */
  readonly field: string;
  /** Custom resources may have finalizers without a domain. */
  readonly anyFinalizer?: boolean;
  /** Reports an owner reference under its index, and in the words of Kubernetes 1.37. */
  readonly indexesOwners?: boolean;
}

export const maxAnnotationBytes = 256 * 1024;
const maxManagerBytes = 128;
const maxSubresourceBytes = 256;

export function validateObjectMeta(meta: ObjectMeta, rules: MetaRules): FieldError[] {
  const { field } = rules;
  const { generation = 0, labels, annotations, ownerReferences, finalizers } = meta;
  const errors = validateNames(meta, rules);
  if (generation < 0)
    errors.push(invalid(`${field}.generation`, generation, 'must be greater than or equal to 0'));
  if (labels) errors.push(...validateLabels(labels, `${field}.labels`));
  if (annotations) errors.push(...validateAnnotations(annotations, `${field}.annotations`));
  if (ownerReferences) errors.push(...validateOwners(ownerReferences, rules));
  if (finalizers)
    errors.push(
      ...validateFinalizers(finalizers, `${field}.finalizers`, rules.anyFinalizer === true),
    );
  errors.push(...validateManagedFields(meta, `${field}.managedFields`));
  return errors;
}

function validateNames(meta: ObjectMeta, rules: MetaRules): FieldError[] {
  const { field, nameKind, namespaced, isUpdate } = rules;
  const errors: FieldError[] = [];
  const { name = '', generateName = '', namespace = '' } = meta;
  if (generateName !== '') {
    for (const detail of checkName(generateName, nameKind, true))
      errors.push(
        invalid(`${field}.generateName`, generateName, detail, adviseName(generateName, nameKind)),
      );
    if (isUpdate === true && nameKind !== 'path-segment')
      for (const detail of checkName(generateName, 'path-segment', true))
        errors.push(invalid(`${field}.generateName`, generateName, detail));
  }
  if (name === '') errors.push(required(`${field}.name`, 'name or generateName is required'));
  else
    for (const detail of checkName(name, nameKind))
      errors.push(invalid(`${field}.name`, name, detail, adviseName(name, nameKind)));
  if (!namespaced) {
    if (namespace !== '')
      errors.push(forbiddenField(`${field}.namespace`, 'not allowed on this type'));
  } else if (namespace === '') {
    errors.push(required(`${field}.namespace`));
  } else {
    for (const detail of validateDns1123Label(namespace))
      errors.push(
        invalid(`${field}.namespace`, namespace, detail, adviseName(namespace, 'dns-label')),
      );
  }
  return errors;
}

export function validateLabels(
  labels: Readonly<Record<string, string>> | undefined,
  field: string,
): FieldError[] {
  const errors: FieldError[] = [];
  for (const key of Object.keys(labels ?? {})) {
    if (errors.length >= maxFieldErrors) break;
    const value = labels?.[key] ?? '';
    for (const detail of validateQualifiedName(key)) errors.push(invalidKey(field, key, detail));
    for (const detail of validateLabelValue(value))
      errors.push(invalid(field, value, detail, { key, ...validateLabelValue.advise?.(value) }));
  }
  return errors;
}

const invalidKey = (field: string, key: string, detail: string): FieldError =>
  invalid(field, key, detail, { key, isAtKey: true, ...validateQualifiedName.advise?.(key) });

export function validateAnnotations(
  annotations: Readonly<Record<string, string>> | undefined,
  field: string,
): FieldError[] {
  return validateAnnotationNames(annotations, field).concat(
    validateAnnotationsSize(annotations, field),
  );
}

export function validateAnnotationsSize(
  annotations: Readonly<Record<string, string>> | undefined,
  field: string,
): FieldError[] {
  let bytes = 0;
  for (const key of Object.keys(annotations ?? {}))
    bytes += Buffer.byteLength(key) + Buffer.byteLength(annotations?.[key] ?? '');
  return bytes > maxAnnotationBytes ? [tooLong(field, maxAnnotationBytes)] : [];
}

export function validateAnnotationNames(
  annotations: Readonly<Record<string, string>> | undefined,
  field: string,
): FieldError[] {
  const errors: FieldError[] = [];
  for (const key of Object.keys(annotations ?? {})) {
    if (errors.length >= maxFieldErrors) break;
    for (const detail of validateQualifiedName(key.toLowerCase()))
      errors.push(invalidKey(field, key, detail));
  }
  return errors;
}

/** Also reports missing fields, which schema validation leaves to this function. */
function validateOwner(
  owner: Partial<OwnerReference>,
  index: number,
  rules: MetaRules,
): FieldError[] {
  const errors: FieldError[] = [];
  const list = `${rules.field}.ownerReferences`;
  const item = `${list}[${index}]`;
  const isIndexed = rules.indexesOwners === true;
  const { apiVersion = '', kind = '' } = owner;
  const { group, version } = parseApiVersion(apiVersion);
  if (version === '' || version.includes('/')) {
    const manifestField = `${item}.apiVersion`;
    if (!isIndexed)
      errors.push(
        invalid(`${list}.apiVersion`, apiVersion, 'version must not be empty', { manifestField }),
      );
    else if (apiVersion === '') errors.push(required(manifestField, 'must not be empty'));
    else errors.push(invalid(manifestField, apiVersion, 'must be <group>/<version> or <version>'));
  }
  for (const part of ['kind', 'name', 'uid']) {
    if ((owner[part] ?? '') !== '') continue;
    const manifestField = `${item}.${part}`;
    if (isIndexed) errors.push(required(manifestField, 'must not be empty'));
    else errors.push(invalid(`${list}.${part}`, '', 'must not be empty', { manifestField }));
  }
  if (kind === 'Event' && group === '' && version === 'v1')
    errors.push(
      invalid(isIndexed ? item : list, owner, '/v1, Kind=Event is disallowed from being an owner'),
    );
  return errors;
}

function validateOwners(owners: Partial<OwnerReference>[], rules: MetaRules): FieldError[] {
  const field = `${rules.field}.ownerReferences`;
  const errors: FieldError[] = [];
  let controller: string | undefined;
  for (const [index, owner] of owners.entries()) {
    if (errors.length >= maxFieldErrors) break;
    errors.push(...validateOwner(owner, index, rules));
    const { name = '' } = owner;
    if (owner.controller !== true) continue;
    if (controller !== undefined) {
      const detail = `Only one reference can have Controller set to true. Found "true" in references for ${controller} and ${name}`;
      errors.push(invalid(field, owners, detail));
    }
    controller = name;
  }
  return errors;
}

const standardFinalizers = new Set(['kubernetes', 'orphan', 'foregroundDeletion']);

function validateFinalizers(
  finalizers: readonly string[],
  field: string,
  anyFinalizer: boolean,
): FieldError[] {
  const errors: FieldError[] = [];
  for (const finalizer of finalizers) {
    if (errors.length >= maxFieldErrors) return errors;
    for (const detail of validateQualifiedName(finalizer))
      errors.push(invalid(field, finalizer, detail, validateQualifiedName.advise?.(finalizer)));
  }
  if (finalizers.includes('orphan') && finalizers.includes('foregroundDeletion')) {
    errors.push(
      invalid(field, [...finalizers], 'finalizer orphan and foregroundDeletion cannot be both set'),
    );
  }
  if (anyFinalizer) return errors;
  for (const [index, finalizer] of finalizers.entries()) {
    if (errors.length >= maxFieldErrors) break;
    if (finalizer.includes('/') || standardFinalizers.has(finalizer)) continue;
    errors.push(
      invalid(
        `${field}[${index}]`,
        finalizer,
        'name is neither a standard finalizer name nor is it fully qualified',
      ),
    );
  }
  return errors;
}

function validateManagedFields(meta: ObjectMeta, field: string): FieldError[] {
  const errors: FieldError[] = [];
  for (const [index, entry] of (meta.managedFields ?? []).entries()) {
    if (errors.length >= maxFieldErrors) break;
    const entryPath = `${field}[${index}]`;
    // Safe because these fields are strings, although not necessarily the declared literals.
    const {
      operation = '',
      fieldsType = '',
      manager = '',
      subresource = '',
    } = entry as Record<string, string | undefined>;
    if (operation !== 'Apply' && operation !== 'Update')
      errors.push(invalid(`${entryPath}.operation`, operation, 'must be `Apply` or `Update`'));
    if (fieldsType !== '' && fieldsType !== 'FieldsV1')
      errors.push(invalid(`${entryPath}.fieldsType`, fieldsType, 'must be `FieldsV1`'));
    errors.push(...validateFieldManager(manager, `${entryPath}.manager`));
    if (Buffer.byteLength(subresource) > maxSubresourceBytes)
      errors.push(tooLong(`${entryPath}.subresource`, maxSubresourceBytes));
  }
  return errors;
}

/** Also for the `fieldManager` query parameter. */
export function validateFieldManager(manager: string, field: string): FieldError[] {
  const errors: FieldError[] = [];
  if (Buffer.byteLength(manager) > maxManagerBytes) errors.push(tooLong(field, maxManagerBytes));
  // Compiling the Unicode pattern takes milliseconds, so ASCII names avoid it.
  if (/^[ -~]*$/.test(manager)) return errors;
  let position = 0;
  for (const character of manager) {
    if (!printable.test(character)) {
      errors.push(
        invalid(
          field,
          manager,
          `invalid character ${showRune(character)} (at position ${position})`,
        ),
      );
      break;
    }
    position++;
  }
  return errors;
}

const printable = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]$/u;

const showRune = (character: string): string =>
  `U+${(character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')}`;

const immutableFields = [
  'name',
  'namespace',
  'uid',
  'creationTimestamp',
  'deletionTimestamp',
  'deletionGracePeriodSeconds',
] as const;

/**
 * Validates immutable metadata. The caller must first copy the fields that clients may omit from
 * `old`: uid, creationTimestamp, deletionTimestamp and deletionGracePeriodSeconds.
 */
export function validateObjectMetaUpdate(
  meta: ObjectMeta,
  old: ObjectMeta,
  field = 'metadata',
): FieldError[] {
  const errors: FieldError[] = [];
  if (old.deletionTimestamp !== undefined) {
    const before = new Set(old.finalizers);
    const added = (meta.finalizers ?? []).filter((name) => !before.has(name));
    if (added.length > 0) {
      const list = [...new Set(added)]
        .sort()
        .map((name) => JSON.stringify(name))
        .join(', ');
      errors.push(
        forbiddenField(
          `${field}.finalizers`,
          `no new finalizers can be added if the object is being deleted, found new finalizers []string{${list}}`,
        ),
      );
    }
  }
  if ((meta.generation ?? 0) < (old.generation ?? 0))
    errors.push(invalid(`${field}.generation`, meta.generation ?? 0, 'must not be decremented'));
  for (const name of immutableFields)
    if (!equalJson(meta[name], old[name])) {
      const unset = name === 'deletionGracePeriodSeconds' ? null : '';
      errors.push(invalid(`${field}.${name}`, meta[name] ?? unset, 'field is immutable'));
    }
  return errors;
}
