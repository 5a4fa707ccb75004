// Validates a CRD's spec, with the rules and messages of apiextensions-apiserver. Upstream first
// hoists fields that all versions share to the top of the spec, which shows in error paths: the
// schema of a single version is reported at `spec.validation.openAPIV3Schema`.
import {
  unsupported,
  invalid,
  invalidWhole,
  required,
  tooMany,
  type FieldError,
} from '../../apimachinery/validation/field-error.js';
import { equalJson } from '../../apimachinery/json/json.js';
import type { Json, JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { isDns1035Label, isDns1123Subdomain } from '../../apimachinery/validation/names.js';
import type { SchemaNode } from '../../apimachinery/schema-node.js';
import { formatCheck } from '../../schema/structural/value-validation/formats.js';
import { type Fact, facts, list, optional } from '../../kinds/validation/validators.js';
import { Place } from '../../kinds/validation/validation-context.js';
import { dns1035Label, format } from '../../kinds/validation/value-validators.js';
import {
  child,
  children,
  flag,
  optionalText,
  text,
} from '../../kinds/validation/field-accessors.js';
import { checkConversion } from './conversion.js';
import { checkSchema } from './schema.js';
import { checkColumn, checkSelectableFields, checkSubresources } from './version.js';

export function checkSpec(object: KubeObject): FieldError[] {
  const spec = child(object, 'spec');
  if (spec === undefined) return [];
  // validateCrdSize() reports this case.
  if (hasMoreObjects(spec['versions'], objectsMax)) return [];
  const errors: FieldError[] = [];
  checkGroup(text(spec, 'group'), errors);
  checkScope(text(spec, 'scope'), errors);
  checkVersions(children(spec, 'versions'), errors);
  const names = child(spec, 'names');
  for (const key of ['plural', 'singular', 'kind', 'listKind'])
    if (text(names, key) === '') errors.push(required(`spec.names.${key}`));
  errors.push(...checkNames(names, 'spec.names'));
  checkConversion(child(spec, 'conversion'), 'spec.conversion', errors);
  return errors;
}

/**
 * Limits CRD size, because walking the schemas blocks the event loop. A CRD with this many
 * documented fields would exceed the store's size limit anyway.
 */
const objectsMax = 50_000;

/**
 * Rejects an oversized CRD. An existing one is accepted while its versions are unchanged, so that
 * its labels and finalizers can be updated and it can be deleted.
 */
export function checkSize(object: KubeObject, old: KubeObject | undefined): FieldError[] {
  const versions = child(object, 'spec')?.['versions'];
  if (!hasMoreObjects(versions, objectsMax)) return [];
  if (old !== undefined && equalJson(versions, child(old, 'spec')?.['versions'])) return [];
  return [invalidWhole('spec.versions', `must have at most ${objectsMax} JSON objects`)];
}

/** Returns true if `value` contains more than `max` JSON objects. Stops counting at the limit. */
function hasMoreObjects(value: Json | undefined, max: number): boolean {
  const left = [value];
  let count = 0;
  for (let next = left.pop(); next !== undefined; next = left.pop()) {
    if (typeof next !== 'object' || next === null) continue;
    if (!Array.isArray(next) && ++count > max) return true;
    for (const inner of Object.values(next)) if (typeof inner === 'object') left.push(inner);
  }
  return false;
}

function checkGroup(group: string, errors: FieldError[]): void {
  const field = 'spec.group';
  const problems = isDns1123Subdomain(group);
  if (group === '') errors.push(required(field));
  else if (problems.length > 0) errors.push(invalid(field, group, problems.join(',')));
  else if (!group.includes('.'))
    errors.push(invalid(field, group, 'should be a domain with at least one dot'));
}

const scopes = ['Cluster', 'Namespaced'];

function checkScope(scope: string, errors: FieldError[]): void {
  if (scope === '') errors.push(required('spec.scope'));
  else if (!scopes.includes(scope)) errors.push(unsupported('spec.scope', scope, scopes));
}

const nameFormat = (lead = ''): Fact =>
  optional(
    format((name) => {
      const problems = isDns1035Label(lead === '' ? name : name.toLowerCase());
      return problems.length === 0 ? [] : [lead + problems.join(',')];
    }),
  );
const mixedCase = nameFormat('may have mixed case, but should otherwise match: ');

/** Validates `spec.names` or `status.acceptedNames`. Empty names are reported by the caller. */
const definitionNames = facts(
  {
    plural: nameFormat(),
    singular: nameFormat(),
    kind: mixedCase,
    listKind: mixedCase,
    shortNames: list(dns1035Label),
  },
  (names, at) => {
    const kind = text(names, 'kind');
    if (kind !== '' && kind === text(names, 'listKind'))
      at.invalid('listKind', kind, 'kind and listKind may not be the same');
  },
  { categories: list(dns1035Label) },
);

export function checkNames(names: JsonObject | undefined, path: string): FieldError[] {
  const at = new Place(undefined, path);
  definitionNames(names, at);
  return at.errors;
}

function checkVersions(versions: readonly JsonObject[], errors: FieldError[]): void {
  const shared = (key: string): boolean => isShared(versions, key);
  const isSchemaShared = shared('schema');
  for (const [index, version] of versions.entries()) {
    const path = `spec.versions[${index}]`;
    if (child(version, 'schema', 'openAPIV3Schema') === undefined)
      errors.push(required(`${path}.schema.openAPIV3Schema`, 'schemas are required'));
    const problems = isDns1035Label(text(version, 'name'));
    if (problems.length > 0)
      errors.push(invalid(`${path}.name`, text(version, 'name'), problems.join(',')));
    checkDeprecation(version, path, errors);
  }
  const isStatusOn = versions.map((version) => hasStatus(version));
  eachPart(versions, isSchemaShared, 'schema', 'validation', (part, path, index) => {
    const status = isSchemaShared ? isStatusOn.includes(true) : isStatusOn[index];
    checkSchema(child(part, 'openAPIV3Schema'), `${path}.openAPIV3Schema`, status === true, errors);
  });
  eachPart(versions, shared('subresources'), 'subresources', 'subresources', (part, path) => {
    checkSubresources(part, path, errors);
  });
  const columns = 'additionalPrinterColumns';
  const columnOwners = shared(columns) ? versions.slice(0, 1) : versions;
  for (const [index, version] of columnOwners.entries()) {
    const path = shared(columns) ? `spec.${columns}` : `spec.versions[${index}].${columns}`;
    for (const [at, column] of children(version, columns).entries())
      checkColumn(column, `${path}[${at}]`, errors);
  }
  const fields = 'selectableFields';
  const fieldOwners = shared(fields) ? versions.slice(0, 1) : versions;
  for (const [index, version] of fieldOwners.entries()) {
    const path = shared(fields) ? `spec.${fields}` : `spec.versions[${index}].${fields}`;
    checkSelectableFields(version, path, errors);
  }
  checkSet(versions, errors);
}

/** Visits a field of each version, or visits it once if all versions share it. */
function eachPart(
  versions: readonly JsonObject[],
  isSharedPart: boolean,
  key: string,
  sharedKey: string,
  visit: (part: JsonObject, path: string, index: number) => void,
): void {
  for (const [index, version] of versions.entries()) {
    const part = child(version, key);
    if (part === undefined || (isSharedPart && index > 0)) continue;
    visit(part, isSharedPart ? `spec.${sharedKey}` : `spec.versions[${index}].${key}`, index);
  }
}

const isShared = (versions: readonly JsonObject[], key: string): boolean =>
  versions.every((version) => {
    const part = version[key];
    const first = versions[0]?.[key];
    return part !== undefined && first !== undefined && equalJson(part, first);
  });

const hasStatus = (version: JsonObject): boolean =>
  child(version, 'subresources', 'status') !== undefined;

function checkDeprecation(version: JsonObject, path: string, errors: FieldError[]): void {
  const warning = optionalText(version, 'deprecationWarning');
  if (warning === undefined) return;
  const field = `${path}.deprecationWarning`;
  const say = (what: string): void => {
    errors.push(invalid(field, warning, what));
  };
  if (!flag(version, 'deprecated')) {
    say('can only be set for deprecated versions');
    return;
  }
  if (Buffer.byteLength(warning) > 256) say('must be <= 256 characters long');
  if (warning === '') say('must not be an empty string');
  const at = Array.from(warning).findIndex(
    (character) => !/^[ \p{L}\p{M}\p{N}\p{P}\p{S}]$/u.test(character),
  );
  if (at >= 0)
    say(
      `must only contain printable UTF-8 characters; non-printable character found at index ${at}`,
    );
}

function checkSet(versions: readonly JsonObject[], errors: FieldError[]): void {
  const names = versions.map((version) => text(version, 'name'));
  const field = 'spec.versions';
  // Safe because the versions are JSON. They are only printed in the error.
  const value = versions as readonly Json[] as Json[];
  if (new Set(names).size !== names.length)
    errors.push(invalid(field, value, 'must contain unique version names'));
  if (versions.filter((version) => flag(version, 'storage')).length !== 1)
    errors.push(invalid(field, value, 'must have exactly one version marked as storage version'));
  if (versions.length > versionsMax) errors.push(tooMany(field, versions.length, versionsMax));
}

/** Each served version needs a watch cache, an OpenAPI document and a resource descriptor. */
const versionsMax = 100;

/** Returns warnings for unrecognized formats. As in kube-apiserver, they are allowed. */
export function schemaWarnings(object: KubeObject): string[] {
  const found = new Set<string>();
  for (const version of children(object, 'spec', 'versions')) {
    // Safe because the value was decoded as JSONSchemaProps.
    const schema = child(version, 'schema', 'openAPIV3Schema') as SchemaNode | undefined;
    if (schema !== undefined) collectFormats(schema, found);
  }
  return [...found].map((format) => `unrecognized format ${JSON.stringify(format)}`);
}

const numberFormats = new Set(['int32', 'int64', 'float', 'double']);

function collectFormats(node: SchemaNode, found: Set<string>): void {
  const { additionalProperties, format, items, properties } = node;
  if (
    typeof format === 'string' &&
    format !== '' &&
    formatCheck(format) === undefined &&
    !numberFormats.has(format)
  )
    found.add(format);
  for (const inner of Object.values(properties ?? {})) collectFormats(inner, found);
  if (items !== undefined && !Array.isArray(items)) collectFormats(items, found);
  if (typeof additionalProperties === 'object') collectFormats(additionalProperties, found);
}
