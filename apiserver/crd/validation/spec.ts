// CRD validation, with the rules and messages of apiextensions-apiserver. Upstream first hoists
// fields that all versions share to the top of the spec, which shows in error paths: the schema of
// a single version is reported at `spec.validation.openAPIV3Schema`.
import {
  unsupported,
  invalid,
  invalidWithoutValue,
  required,
  tooMany,
  type FieldError,
} from '../../apimachinery/validation/field-error.ts';
import { equalJson } from '../../apimachinery/json/json.ts';
import type { Json, JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import {
  adviseKind,
  adviseSubdomain,
  validateDns1035Label,
  validateDns1123Subdomain,
} from '../../apimachinery/validation/names.ts';
import { defaultRelease, type Release } from '../../releases/release.ts';
import {
  type FieldValidator,
  objectValidator,
  eachItem,
  ifNonEmpty,
} from '../../kinds/validation/validators.ts';
import { ValidationContext } from '../../kinds/validation/validation-context.ts';
import { dns1035Label, stringFormat } from '../../kinds/validation/value-validators.ts';
import {
  getObject,
  getObjects,
  getBool,
  getOptionalString,
  getString,
} from '../../apimachinery/field-accessors.ts';
import { validateCrdConversion } from './conversion.ts';
import { validateCrdSchema } from './schema.ts';
import { validatePrinterColumn, validateSelectableFields, validateCrdScale } from './version.ts';

export function validateCrdSpec(object: KubeObject, release = defaultRelease): FieldError[] {
  const spec = getObject(object, 'spec');
  if (spec === undefined) return [];
  // validateCrdSize() reports this case.
  if (hasMoreObjects(spec['versions'], maxJsonObjects)) return [];
  const errors: FieldError[] = [];
  checkGroup(getString(spec, 'group'), errors);
  checkScope(getString(spec, 'scope'), errors);
  checkVersions(getObjects(spec, 'versions'), release, errors);
  const names = getObject(spec, 'names');
  for (const key of ['plural', 'singular', 'kind', 'listKind'])
    if (getString(names, key) === '') errors.push(required(`spec.names.${key}`));
  errors.push(...validateCrdNames(names, 'spec.names'));
  validateCrdConversion(getObject(spec, 'conversion'), 'spec.conversion', errors);
  return errors;
}

/**
 * Limits CRD size, because walking the schemas blocks the event loop. A CRD with this many
 * documented fields would exceed the store's size limit anyway.
 */
const maxJsonObjects = 50_000;

/**
 * Rejects an oversized CRD. An existing one is accepted while its versions are unchanged, so that
 * its labels and finalizers can be updated and it can be deleted.
 */
export function validateCrdSize(object: KubeObject, old: KubeObject | undefined): FieldError[] {
  const versions = getObject(object, 'spec')?.['versions'];
  if (!hasMoreObjects(versions, maxJsonObjects)) return [];
  if (old !== undefined && equalJson(versions, getObject(old, 'spec')?.['versions'])) return [];
  return [invalidWithoutValue('spec.versions', `must have at most ${maxJsonObjects} JSON objects`)];
}

/** Returns true if `value` contains more than `max` JSON objects. Stops counting at the limit. */
function hasMoreObjects(value: Json | undefined, max: number): boolean {
  const pending = [value];
  let count = 0;
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    if (typeof next !== 'object' || next === null) continue;
    if (!Array.isArray(next) && ++count > max) return true;
    for (const child of Object.values(next)) if (typeof child === 'object') pending.push(child);
  }
  return false;
}

function checkGroup(group: string, errors: FieldError[]): void {
  const field = 'spec.group';
  const problems = validateDns1123Subdomain(group);
  if (group === '') errors.push(required(field));
  else if (problems.length > 0)
    errors.push(invalid(field, group, problems.join(','), adviseSubdomain(group)));
  else if (!group.includes('.'))
    errors.push(invalid(field, group, 'should be a domain with at least one dot'));
}

const scopes = ['Cluster', 'Namespaced'];

function checkScope(scope: string, errors: FieldError[]): void {
  if (scope === '') errors.push(required('spec.scope'));
  else if (!scopes.includes(scope)) errors.push(unsupported('spec.scope', scope, scopes));
}

const nameFormat = (messagePrefix = ''): FieldValidator =>
  ifNonEmpty(
    stringFormat(
      (name) => {
        const problems = validateDns1035Label(messagePrefix === '' ? name : name.toLowerCase());
        return problems.length === 0 ? [] : [messagePrefix + problems.join(',')];
      },
      messagePrefix === '' ? validateDns1035Label.advise : adviseKind,
    ),
  );
const kindFormat = nameFormat('may have mixed case, but should otherwise match: ');

/** Validates `spec.names` or `status.acceptedNames`. Empty names are reported by the caller. */
const namesValidator = objectValidator(
  {
    plural: nameFormat(),
    singular: nameFormat(),
    kind: kindFormat,
    listKind: kindFormat,
    shortNames: eachItem(dns1035Label),
  },
  (names, ctx) => {
    const kind = getString(names, 'kind');
    if (kind !== '' && kind === getString(names, 'listKind'))
      ctx.invalid('listKind', kind, 'kind and listKind may not be the same');
  },
  { categories: eachItem(dns1035Label) },
);

export function validateCrdNames(names: JsonObject | undefined, path: string): FieldError[] {
  const ctx = new ValidationContext(undefined, path);
  namesValidator(names, ctx);
  return ctx.errors;
}

function checkVersions(
  versions: readonly JsonObject[],
  release: Release,
  errors: FieldError[],
): void {
  for (const [index, version] of versions.entries()) {
    const path = `spec.versions[${index}]`;
    if (getObject(version, 'schema', 'openAPIV3Schema') === undefined)
      errors.push(required(`${path}.schema.openAPIV3Schema`));
    const name = getString(version, 'name');
    const problems = validateDns1035Label(name);
    if (problems.length > 0)
      errors.push(
        invalid(`${path}.name`, name, problems.join(','), validateDns1035Label.advise?.(name)),
      );
    checkDeprecation(version, path, errors);
  }
  for (const [version, path] of fieldOwners(versions, 'schema', 'validation')) {
    if (getObject(version, 'schema') === undefined) continue;
    const hasStatusSubresource =
      path === 'spec.validation' ? versions.some(hasStatus) : hasStatus(version);
    const schema = getObject(version, 'schema', 'openAPIV3Schema');
    validateCrdSchema(schema, `${path}.openAPIV3Schema`, { hasStatusSubresource, release }, errors);
  }
  for (const [version, path] of fieldOwners(versions, 'subresources'))
    validateCrdScale(getObject(version, 'subresources', 'scale'), `${path}.scale`, errors);
  for (const [version, path] of fieldOwners(versions, 'additionalPrinterColumns'))
    for (const [index, column] of getObjects(version, 'additionalPrinterColumns').entries())
      validatePrinterColumn(column, `${path}[${index}]`, errors);
  for (const [version, path] of fieldOwners(versions, 'selectableFields'))
    validateSelectableFields(version, path, errors);
  checkVersionList(versions, errors);
}

/** Lists each version with the path of its field, or only the first if all share the field. */
const fieldOwners = (versions: readonly JsonObject[], key: string, sharedKey = key) =>
  isShared(versions, key)
    ? versions.slice(0, 1).map((version) => [version, `spec.${sharedKey}`] as const)
    : versions.map((version, index) => [version, `spec.versions[${index}].${key}`] as const);

const isShared = (versions: readonly JsonObject[], key: string): boolean =>
  versions.every((version) => {
    const value = version[key];
    const first = versions[0]?.[key];
    return value !== undefined && first !== undefined && equalJson(value, first);
  });

const hasStatus = (version: JsonObject): boolean =>
  getObject(version, 'subresources', 'status') !== undefined;

function checkDeprecation(version: JsonObject, path: string, errors: FieldError[]): void {
  const warning = getOptionalString(version, 'deprecationWarning');
  if (warning === undefined) return;
  const field = `${path}.deprecationWarning`;
  const report = (message: string): void => {
    errors.push(invalid(field, warning, message));
  };
  if (!getBool(version, 'deprecated')) {
    errors.push(
      invalid(field, warning, 'can only be set for deprecated versions', { reads: ['deprecated'] }),
    );
    return;
  }
  if (Buffer.byteLength(warning) > 256) report('must be <= 256 characters long');
  if (warning === '') report('must not be an empty string');
  const unprintableIndex = Array.from(warning).findIndex(
    (character) => !/^[ \p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(character),
  );
  if (unprintableIndex >= 0)
    report(
      `must only contain printable UTF-8 characters; non-printable character found at index ${unprintableIndex}`,
    );
}

function checkVersionList(versions: readonly JsonObject[], errors: FieldError[]): void {
  const names = versions.map((version) => getString(version, 'name'));
  const field = 'spec.versions';
  // Safe because the versions are JSON. They are only printed in the error.
  const value = versions as readonly Json[] as Json[];
  if (new Set(names).size !== names.length)
    errors.push(invalid(field, value, 'must contain unique version names'));
  if (versions.filter((version) => getBool(version, 'storage')).length !== 1)
    errors.push(
      invalid(
        field,
        value,
        'must have exactly one version marked as storage version',
        versions.some((version) => getBool(version, 'storage'))
          ? undefined
          : { origin: 'incomplete' },
      ),
    );
  if (versions.length > maxVersions) errors.push(tooMany(field, versions.length, maxVersions));
}

/** Each served version needs a watch cache, an OpenAPI document and a resource descriptor. */
const maxVersions = 100;
