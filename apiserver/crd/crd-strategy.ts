// The REST strategy for CRDs: defaulting, validation, immutable fields, and the finalizer that
// keeps a CRD until its custom resources are deleted.
import { invalid, required, type FieldError } from '../apimachinery/validation/field-error.ts';
import { cloneJson } from '../apimachinery/json/json.ts';
import type { KubeObject } from '../apimachinery/kube-object.ts';
import { isRequestUri } from '../apimachinery/go-url.ts';
import type { Kind } from '../kinds/kind.ts';
import { validateCaBundle } from '../kinds/validation/certificate-data.ts';
import { immutable } from '../kinds/validation/validators.ts';
import {
  getObject,
  getObjects,
  getOrCreateObject,
  getBool,
  getString,
  getStrings,
} from '../apimachinery/field-accessors.ts';
import { setCondition } from './conditions.ts';
import { validateCrdNames, validateCrdSize, validateCrdSpec } from './validation/spec.ts';
import { schemaWarnings } from './schema-warnings.ts';
import { getConversionCaBundle } from './crd-conditions.ts';
import { validateCrdRules } from './validation/schema.ts';
import { crdFromV1beta1 } from './v1beta1-conversion.ts';
import { isConditionTrue } from './crd.ts';
import { validateFixedName } from '../kinds/validation/value-validators.ts';
import { untouched } from '../kinds/validation/ratcheting.ts';

export const cleanupFinalizer = 'customresourcecleanup.apiextensions.k8s.io';

export const customResourceDefinition: Kind = {
  shortNames: ['crd', 'crds'],
  categories: ['api-extensions'],
  hasGeneration: true,
  kubernetesPath: 'apiextensions.k8s.io/customresourcedefinitions',
  upgrade: crdFromV1beta1,
  applyDefaults,
  prepareForCreate: (object) => {
    const acceptedNames = { kind: '', plural: '' };
    object['status'] = { acceptedNames, conditions: [], storedVersions: [] };
    recordStorageVersion(object);
  },
  prepareForUpdate: (object, old) => {
    if (old['status'] === undefined) Reflect.deleteProperty(object, 'status');
    else object['status'] = cloneJson(old['status']);
    recordStorageVersion(object);
  },
  prepareForStatusUpdate: (object) => {
    if (getStrings(object, 'status', 'storedVersions').length === 0) recordStorageVersion(object);
  },
  prepareForDelete: (object, now) => {
    const finalizers = object.metadata.finalizers ?? [];
    if (!finalizers.includes(cleanupFinalizer))
      object.metadata.finalizers = [...finalizers, cleanupFinalizer];
    setCondition(object, now, {
      type: 'Terminating',
      status: 'True',
      reason: 'InstanceDeletionPending',
      message:
        'CustomResourceDefinition marked for deletion; CustomResource deletion will begin soon',
    });
  },
  validate: (object, release) => [
    ...validateCrdSpec(object, release),
    ...statusErrors(object),
    ...storedVersionErrors(object),
  ],
  validateCreate: (object) => [
    ...nameErrors(object),
    ...validateCrdSize(object, undefined),
    ...approvalErrors(object, undefined),
    ...preserveUnknownFieldsErrors(object),
  ],
  validateUpdate: (object, old, release) => [
    ...validateCrdSize(object, old),
    ...(isConditionTrue(old, 'Established')
      ? validateImmutableOnceEstablished(object, old, release)
      : []),
    ...validateAlwaysImmutable(object, old, release),
    ...approvalErrors(object, old),
    ...(getBool(old, 'spec', 'preserveUnknownFields') ? [] : preserveUnknownFieldsErrors(object)),
    ...caBundleErrors(object, old),
  ],
  validateCel: (object, _old, _warn, release) => validateCrdRules(object, release),
  validateStatusUpdate: statusErrors,
  warnings: schemaWarnings,
  allowUnconditionalUpdate: false,
  checksNameOn: ['create'],
  checksFinalizerNamesOn: [],
  ratchets: [untouched(/^(spec)\..*\.default\b/)],
};

function applyDefaults(object: KubeObject): void {
  const spec = getObject(object, 'spec');
  if (spec === undefined) return;
  const names = getOrCreateObject(spec, 'names');
  const kind = getString(names, 'kind');
  if (getString(names, 'singular') === '' && kind !== '') names['singular'] = kind.toLowerCase();
  if (getString(names, 'listKind') === '' && kind !== '') names['listKind'] = `${kind}List`;
  if (getObject(spec, 'conversion') === undefined) spec['conversion'] = { strategy: 'None' };
  if (spec['preserveUnknownFields'] === false)
    Reflect.deleteProperty(spec, 'preserveUnknownFields');
  const service = getObject(spec, 'conversion', 'webhook', 'clientConfig', 'service');
  if (service !== undefined) service['port'] ??= 443;
  if (getStrings(object, 'status', 'storedVersions').length === 0) recordStorageVersion(object);
}

/**
 * Adds the storage version to `status.storedVersions`, which lists every version that may still be
 * in the store.
 */
function recordStorageVersion(object: KubeObject): void {
  const status = getOrCreateObject(object, 'status');
  const storageVersion = getObjects(object, 'spec', 'versions').find((version) =>
    getBool(version, 'storage'),
  );
  const stored = getStrings(status, 'storedVersions');
  const name = getString(storageVersion, 'name');
  if (storageVersion !== undefined && !stored.includes(name))
    status['storedVersions'] = [...stored, name];
}

function nameErrors(object: KubeObject): FieldError[] {
  const spec = getObject(object, 'spec');

  const expected = `${getString(spec, 'names', 'plural')}.${getString(spec, 'group')}`;
  return validateFixedName(object, expected, 'must be spec.names.plural+"."+spec.group', [
    'spec.names.plural',
    'spec.group',
  ]);
}

function statusErrors(object: KubeObject): FieldError[] {
  const accepted = getObject(object, 'status', 'acceptedNames');
  return validateCrdNames(accepted, 'status.acceptedNames');
}

function storedVersionErrors(object: KubeObject): FieldError[] {
  const field = 'status.storedVersions';
  const stored = getStrings(object, 'status', 'storedVersions');
  if (stored.length === 0) return [invalid(field, null, 'must have at least one stored version')];
  const versions = new Set(
    getObjects(object, 'spec', 'versions').map((version) => getString(version, 'name')),
  );
  return stored.flatMap((name, index) => {
    const detail = `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`;
    return versions.has(name) ? [] : [invalid(`${field}[${index}]`, name, detail)];
  });
}

const validateAlwaysImmutable = immutable('spec.group', 'spec.names.plural');
const validateImmutableOnceEstablished = immutable('spec.scope', 'spec.names.kind');

function preserveUnknownFieldsErrors(object: KubeObject): FieldError[] {
  if (!getBool(object, 'spec', 'preserveUnknownFields')) return [];
  const message =
    'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
  return [invalid('spec.preserveUnknownFields', true, message)];
}

/**
 * Rejects an invalid CA bundle only if the CRD is established and its old bundle was valid or
 * absent. Before it is established, the problem is reported in its status instead.
 */
function caBundleErrors(object: KubeObject, old: KubeObject): FieldError[] {
  const bundle = getConversionCaBundle(object);
  const problem = validateCaBundle(bundle);
  if (problem === undefined || !isConditionTrue(old, 'Established')) return [];
  if (validateCaBundle(getConversionCaBundle(old)) !== undefined) return [];
  return [invalid('spec.conversion.webhookClientConfig.caBundle', bundle, problem)];
}

export const approvalAnnotation = 'api-approved.kubernetes.io';

export const isProtectedGroup = (group: string): boolean =>
  /(^|\.)(k8s|kubernetes)\.io$/.test(group);

/** Requires the approval annotation on CRDs in the k8s.io and kubernetes.io groups. */
function approvalErrors(object: KubeObject, old: KubeObject | undefined): FieldError[] {
  const group = getString(object, 'spec', 'group');
  const value = object.metadata.annotations?.[approvalAnnotation] ?? '';
  const oldValue = old?.metadata.annotations?.[approvalAnnotation] ?? '';
  if (!isProtectedGroup(group) || (old !== undefined && value === oldValue)) return [];
  const field = `metadata.annotations[${approvalAnnotation}]`;
  const requirement = `protected groups must have approval annotation "${approvalAnnotation}"`;
  const seeAlso = 'see https://github.com/kubernetes/enhancements/pull/1111';
  if (value === '') return [required(field, `${requirement}, ${seeAlso}`)];
  if (value.startsWith('unapproved') || isAbsoluteUrl(value)) return [];
  const allowedValues = 'with either a URL or a reason starting with "unapproved"';
  return [invalid(field, value, `${requirement} ${allowedValues}, ${seeAlso}`)];
}

const isAbsoluteUrl = (value: string): boolean =>
  /^[a-z][a-z0-9+.-]*:\/\/[^/]/i.test(value) && isRequestUri(value);
