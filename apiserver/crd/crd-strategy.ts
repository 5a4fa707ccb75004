// The REST strategy for CRDs: defaulting, validation, immutable fields, and the finalizer that
// keeps a CRD until its custom resources are deleted.
import { invalid, required, type FieldError } from '../apimachinery/validation/field-error.js';
import { cloneJson } from '../apimachinery/json/json.js';
import type { KubeObject } from '../apimachinery/kube-object.js';
import { isRequestUri } from '../apimachinery/go-url.js';
import type { Kind } from '../kinds/kind.js';
import { bundleProblem } from '../kinds/validation/certificate-data.js';
import { immutable } from '../kinds/validation/validators.js';
import { child, children, ensure, flag, text, texts } from '../kinds/validation/field-accessors.js';
import { setCondition } from './conditions.js';
import { checkNames, checkSize, checkSpec, schemaWarnings } from './validation/spec.js';
import { conversionBundle } from './crd-conditions.js';
import { schemaRuleErrors } from './validation/schema.js';
import { crdFromV1beta1 } from './v1beta1-conversion.js';
import { isConditionTrue } from './crd.js';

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
    rememberStorageVersion(object);
  },
  prepareForUpdate: (object, old) => {
    if (old['status'] === undefined) Reflect.deleteProperty(object, 'status');
    else object['status'] = cloneJson(old['status']);
    rememberStorageVersion(object);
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
  validate: (object) => [
    ...nameErrors(object),
    ...checkSpec(object),
    ...statusErrors(object),
    ...storedVersionErrors(object),
  ],
  validateCreate: (object) => [
    ...checkSize(object, undefined),
    ...approvalErrors(object, undefined),
    ...preserveErrors(object),
  ],
  validateUpdate: (object, old) => [
    ...checkSize(object, old),
    ...(isConditionTrue(old, 'Established') ? establishedKept(object, old) : []),
    ...namesKept(object, old),
    ...approvalErrors(object, old),
    ...(flag(old, 'spec', 'preserveUnknownFields') ? [] : preserveErrors(object)),
    ...bundleErrors(object, old),
  ],
  rules: schemaRuleErrors,
  validateStatusUpdate: statusErrors,
  warnings: schemaWarnings,
  allowUnconditionalUpdate: false,
};

function applyDefaults(object: KubeObject): void {
  const spec = child(object, 'spec');
  if (spec === undefined) return;
  const names = ensure(spec, 'names');
  const kind = text(names, 'kind');
  if (text(names, 'singular') === '' && kind !== '') names['singular'] = kind.toLowerCase();
  if (text(names, 'listKind') === '' && kind !== '') names['listKind'] = `${kind}List`;
  if (child(spec, 'conversion') === undefined) spec['conversion'] = { strategy: 'None' };
  if (spec['preserveUnknownFields'] === false)
    Reflect.deleteProperty(spec, 'preserveUnknownFields');
  const service = child(spec, 'conversion', 'webhook', 'clientConfig', 'service');
  if (service !== undefined) service['port'] ??= 443;
  if (texts(object, 'status', 'storedVersions').length === 0) rememberStorageVersion(object);
}

/**
 * Adds the storage version to `status.storedVersions`, which lists every version that may still be
 * in the store.
 */
function rememberStorageVersion(object: KubeObject): void {
  const status = ensure(object, 'status');
  const storage = children(object, 'spec', 'versions').find((version) => flag(version, 'storage'));
  const stored = texts(status, 'storedVersions');
  const name = text(storage, 'name');
  if (name !== '' && !stored.includes(name)) status['storedVersions'] = [...stored, name];
}

function nameErrors(object: KubeObject): FieldError[] {
  const spec = child(object, 'spec');
  const { name = '' } = object.metadata;
  const wanted = `${text(spec, 'names', 'plural')}.${text(spec, 'group')}`;
  if (name === wanted) return [];
  return [invalid('metadata.name', name, 'must be spec.names.plural+"."+spec.group')];
}

function statusErrors(object: KubeObject): FieldError[] {
  const accepted = child(object, 'status', 'acceptedNames');
  return checkNames(accepted, 'status.acceptedNames');
}

function storedVersionErrors(object: KubeObject): FieldError[] {
  const field = 'status.storedVersions';
  const stored = texts(object, 'status', 'storedVersions');
  if (stored.length === 0) return [invalid(field, [], 'must have at least one stored version')];
  const versions = new Set(
    children(object, 'spec', 'versions').map((version) => text(version, 'name')),
  );
  return stored.flatMap((name, index) =>
    versions.has(name)
      ? []
      : [
          invalid(
            `${field}[${index}]`,
            name,
            `missing from spec.versions; ${name} was previously a storage version, and must remain in spec.versions until a storage migration ensures no data remains persisted in ${name} and removes ${name} from status.storedVersions`,
          ),
        ],
  );
}

const namesKept = immutable('spec.group', 'spec.names.plural');
const establishedKept = immutable('spec.scope', 'spec.names.kind');

function preserveErrors(object: KubeObject): FieldError[] {
  if (!flag(object, 'spec', 'preserveUnknownFields')) return [];
  const why =
    'cannot set to true, set x-kubernetes-preserve-unknown-fields to true in spec.versions[*].schema instead';
  return [invalid('spec.preserveUnknownFields', true, why)];
}

/**
 * Rejects an invalid CA bundle only if the CRD is established and its old bundle was valid or
 * absent. Before it is established, the problem is reported in its status instead.
 */
function bundleErrors(object: KubeObject, old: KubeObject): FieldError[] {
  const bundle = conversionBundle(object);
  const problem = bundleProblem(bundle);
  if (problem === undefined || !isConditionTrue(old, 'Established')) return [];
  if (bundleProblem(conversionBundle(old)) !== undefined) return [];
  return [invalid('spec.conversion.webhookClientConfig.caBundle', bundle, problem)];
}

export const approvalAnnotation = 'api-approved.kubernetes.io';

export const isProtectedGroup = (group: string): boolean =>
  /(^|\.)(k8s|kubernetes)\.io$/.test(group);

/** Requires the approval annotation on CRDs in the k8s.io and kubernetes.io groups. */
function approvalErrors(object: KubeObject, old: KubeObject | undefined): FieldError[] {
  const group = text(object, 'spec', 'group');
  const value = object.metadata.annotations?.[approvalAnnotation] ?? '';
  const before = old?.metadata.annotations?.[approvalAnnotation] ?? '';
  if (!isProtectedGroup(group) || (old !== undefined && value === before)) return [];
  const field = `metadata.annotations[${approvalAnnotation}]`;
  const demand = `protected groups must have approval annotation "${approvalAnnotation}"`;
  const see = 'see https://github.com/kubernetes/enhancements/pull/1111';
  if (value === '') return [required(field, `${demand}, ${see}`)];
  if (value.startsWith('unapproved') || isAbsoluteUrl(value)) return [];
  const either = 'with either a URL or a reason starting with "unapproved"';
  return [invalid(field, value, `${demand} ${either}, ${see}`)];
}

const isAbsoluteUrl = (value: string): boolean =>
  /^[a-z][a-z0-9+.-]*:\/\/[^/]/i.test(value) && isRequestUri(value);
