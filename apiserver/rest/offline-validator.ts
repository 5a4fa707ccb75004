// Validates a create with the server's own rules, but without a store, a listener or a cluster.
// Whatever the object refers to is assumed to exist, and any address or port to be available.
import type { OfflinePlugin } from '../admission/offline-plugin.ts';
import { offlineCertificateSubjectRestriction } from '../admission/plugins/certificate-subject-restriction.ts';
import { offlineRuntimeClass } from '../admission/plugins/runtime-class.ts';
import { offlineServiceAccount } from '../admission/plugins/service-account.ts';
import { getString } from '../apimachinery/field-accessors.ts';
import { runToCompletion } from '../apimachinery/incremental.ts';
import { cloneJson } from '../apimachinery/json/json.ts';
import { apiVersionOf, type KubeObject } from '../apimachinery/kube-object.ts';
import {
  dedupeFieldErrors,
  forbiddenField,
  maxFieldErrors,
  type FieldError,
} from '../apimachinery/validation/field-error.ts';
import { unfitBoundWarnings } from '../crd/schema-warnings.ts';
import { customResourceDefinition } from '../crd/crd-strategy.ts';
import { parseCrd } from '../crd/crd.ts';
import { buildCrdResources } from '../crd/served-resources.ts';
import { builtInKinds } from '../kinds/built-in-kinds.ts';
import { builtInResources } from '../kinds/built-in-resources.ts';
import { initIpFamilies } from '../kinds/core/service/ip-families.ts';
import { getServiceSpec, isExternalName } from '../kinds/core/service/type-predicates.ts';
import type { Resource, StrategyContext } from '../kinds/resource.ts';
import type { Release } from '../releases/release.ts';
import { typeOf } from '../schema/compile-type.ts';
import { fillDefaults, maxDefaultBytes } from '../schema/defaults.ts';
import { prune } from '../schema/prune.ts';
import { loadBuiltInTypes, type TypeRegistry } from '../schema/type-registry.ts';
import { Validator } from '../schema/validator.ts';
import { initializeObject, kindErrors, NameGenerator } from './new-object.ts';
import { isBlocking, structuralErrors } from './validate.ts';
import { dedupeOwnerReferences } from './metadata-rules.ts';

export interface OfflineVerdict {
  /** Unlike in the server, other errors do not block the CEL rules of a custom resource. */
  readonly errors: readonly FieldError[];
  readonly warnings: readonly string[];
}

/** No verdict depends on the time, the user or a generated name, so these are fixed. */
const fixedContext: StrategyContext = {
  now: '2000-01-01T00:00:00Z',
  random: () => 0,
  user: 'user',
  requester: { name: 'user', uid: '', groups: [], extra: {} },
};

const crdSchemaName =
  'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition';

export class OfflineValidator {
  readonly release: Release;
  readonly types: TypeRegistry = loadBuiltInTypes();
  readonly validator: Validator;
  readonly newUid = (): string => '00000000-0000-4000-8000-000000000000';
  readonly #resources = new Map<string, Resource>();

  constructor(release: Release) {
    this.release = release;
    this.validator = new Validator(this.types, release);
    const kinds = builtInKinds({
      release,
      customResourceDefinition,
      // Nothing is allocated, so the ranges have no effect.
      serviceIpRanges: [],
      nodePortRange: [1, 65535],
    });
    for (const resource of builtInResources(kinds))
      if (release.serves(apiVersionOf(resource.group, resource.version), resource.kind))
        this.#add(resource);
  }

  get resources(): Resource[] {
    return [...this.#resources.values()];
  }

  find(apiVersion: string, kind: string): Resource | undefined {
    return this.#resources.get(`${apiVersion} ${kind}`);
  }

  /** Serves the versions of a valid CRD. They replace those of an earlier CRD. */
  addCrd(crd: KubeObject): void {
    // A manifest may have nulls and empty lists, which a stored CRD does not.
    const stored = cloneJson(crd);
    prune(stored, typeOf(crdSchemaName, this.types), { isBuiltIn: true });
    const parsed = parseCrd(stored);
    const { resources, types } = buildCrdResources(
      { ...parsed, acceptedNames: parsed.names, typeKind: parsed.names.kind },
      {
        types: this.types,
        definition: () => undefined,
        convertByWebhook: (_, objects) => Promise.resolve([...objects]),
      },
    );
    for (const [name, schema] of types) this.types.put(name, schema);
    for (const resource of resources) this.#add(resource);
  }

  #add(resource: Resource): void {
    const key = `${apiVersionOf(resource.group, resource.version)} ${resource.kind}`;
    // A CRD cannot take over a built-in kind.
    if (!this.#resources.has(key) || this.#resources.get(key)?.isCustom === true)
      this.#resources.set(key, resource);
  }

  /** Takes a pruned object without values of a wrong type, and completes it as the server would. */
  validateCreate(resource: Resource, object: KubeObject): OfflineVerdict {
    const { strategy, isCustom = false, deprecationWarning } = resource;
    const warnings = deprecationWarning === undefined ? [] : [deprecationWarning];
    // A review or a Binding is never stored, so only its field names and types are checked.
    if (resource.virtual) return { errors: [], warnings };
    const warn = (text: string): void => {
      warnings.push(text);
    };
    const create = {
      deps: this,
      resource,
      context: { warn, release: this.release, ...fixedContext },
    };
    if (isCustom) fillDefaults(object, typeOf(resource.schema, this.types), maxDefaultBytes);
    strategy.applyDefaults?.(object);
    dedupeOwnerReferences(object, 'decoded', warn);
    if (resource.scope === 'Cluster') delete object.metadata.namespace;
    else if (!object.metadata.namespace) object.metadata.namespace = assumeNamespace(object);
    const denials = isCustom ? [] : admit('beforeValidation', object);
    initializeObject(create, object, new NameGenerator(fixedContext.random));

    const structural = structuralErrors(this, resource, object);
    if (structural.length >= maxFieldErrors) return { errors: structural, warnings };
    let errors = structural.concat(kindErrors(create, object), denials);
    const isBlocked = !isCustom && structural.some((error) => isBlocking(error, isCustom));
    const cel = isBlocked
      ? undefined
      : strategy.validateCel?.(object, undefined, warn, this.release);
    const celErrors = cel === undefined ? [] : runToCompletion(cel);
    if (!isCustom)
      errors = errors.concat(celErrors, errors.length === 0 ? findLateErrors(object) : []);
    if (errors.length === 0) strategy.warnings?.(object, undefined, this.release).forEach(warn);
    if (errors.length === 0 && resource.schema === crdSchemaName)
      unfitBoundWarnings(object, this.release).forEach(warn);
    return { errors: dedupeFieldErrors(errors).concat(isCustom ? celErrors : []), warnings };
  }
}

/** The request would supply the namespace. An Event must be in that of its subject. */
const assumeNamespace = (object: KubeObject): string =>
  (object.kind === 'Event' && getString(object, 'involvedObject', 'namespace')) || 'default';

const offlinePlugins: readonly OfflinePlugin[] = [
  offlineRuntimeClass,
  offlineServiceAccount,
  offlineCertificateSubjectRestriction,
];

/** Runs the plugins of a stage on an object of a built-in kind, and returns their denials. */
const admit = (stage: OfflinePlugin['stage'], object: KubeObject): FieldError[] =>
  offlinePlugins
    .filter((plugin) => plugin.stage === stage && plugin.kind === object.kind)
    .flatMap((plugin) => {
      const reason = plugin.admit(object);
      return reason === undefined ? [] : [forbiddenField(plugin.field, reason)];
    });

/** Returns what validating admission and allocation reject in any cluster. */
const findLateErrors = (object: KubeObject): FieldError[] => [
  ...admit('afterValidation', object),
  ...findAllocationErrors(object),
];

function findAllocationErrors(object: KubeObject): FieldError[] {
  if (object.kind !== 'Service') return [];
  const spec = getServiceSpec(object);
  return isExternalName(spec)
    ? []
    : initIpFamilies(spec, undefined, { families: ['IPv4', 'IPv6'] });
}
