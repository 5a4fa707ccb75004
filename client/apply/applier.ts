// Applies a set of manifests as `kubectl apply` does.
import { parseApiVersion, type KubeObject } from '../../apiserver/apimachinery/kube-object.js';
import { kubectlManager } from '../../apiserver/patch/managed-fields/last-applied.js';
import { UsageError } from '../../runtime/flag-parser.js';
import { isCrd, isNamespace, namesConflictOf } from './apply-order.js';
import { ServerError, type ApiClient } from '../api-client.js';
import { applyClientSide, applyServerSide } from './apply-object.js';
import { dryRunSuffixes, nameOf, namespaceOf } from '../manifests/manifests.js';
import {
  fieldValidations,
  HttpEndpoint,
  type ObjectEndpoint,
  type WriteOptions,
} from '../object-endpoint.js';
import { formatObjectName, resourcePath, RestMapper, type ServedResource } from '../rest-mapper.js';
import { getObjects, getOptionalString } from '../../apiserver/apimachinery/field-accessors.js';

const crdTimeoutMs = 30_000;
const crdPollIntervalMs = 25;

/** An option with the name of a kubectl flag has that flag's meaning. */
export interface ApplierOptions extends Pick<
  WriteOptions,
  'onWarning' | 'warnsOfMissingAnnotation'
> {
  readonly namespace?: string | undefined;
  readonly dryRun?: WriteOptions['dryRun'] | undefined;
  readonly validate?: keyof typeof fieldValidations | undefined;
  readonly serverSide?: boolean | undefined;
  readonly forceConflicts?: boolean | undefined;
  /** Makes the apply client-side. */
  readonly force?: boolean | undefined;
  readonly fieldManager?: string | undefined;
  /** Replaces HTTP for the objects. Discovery always uses it. */
  readonly endpointOf?:
    | ((object: KubeObject, options: WriteOptions, path: string) => ObjectEndpoint)
    | undefined;
}

/**
 * Checks an object that a server dry run cannot check, and rejects if it is invalid. `newCrd` is
 * the object's CRD, if that is part of the set.
 */
type CheckOffline = (newCrd: KubeObject | undefined) => Promise<void>;

interface SkippedObject {
  readonly label: string;
  readonly missing: 'namespace' | 'CRD';
  readonly checkOffline: CheckOffline | undefined;
}

export interface AppliedLine {
  /** The line to print, such as `pod/web created`. */
  readonly line: string;
  /** Undefined for a cluster-scoped object. */
  readonly namespace: string | undefined;
}

interface AppliedObject {
  readonly object: KubeObject;
  readonly endpoint: ObjectEndpoint;
}

/** Applies the objects of one set, and remembers the Namespaces and CRDs that later ones need. */
export class Applier {
  readonly #client: ApiClient;
  readonly #options: ApplierOptions;
  readonly #writeOptions: WriteOptions;
  readonly #resources: RestMapper;
  readonly #crds: AppliedObject[] = [];
  readonly #createdNamespaces = new Set<string | undefined>();

  constructor(client: ApiClient, options: ApplierOptions) {
    const { fieldManager = 'frontdesk', validate = 'strict', dryRun = 'none', onWarning } = options;
    const fieldValidation = fieldValidations[validate];
    this.#client = client;
    this.#options = options;
    this.#writeOptions = {
      fieldManager,
      fieldValidation,
      dryRun,
      onWarning,
      warnsOfMissingAnnotation: options.warnsOfMissingAnnotation,
    };
    this.#resources = new RestMapper(client);
  }

  /** Resolves to the line to print. */
  async apply(manifest: KubeObject, checkOffline?: CheckOffline): Promise<string> {
    return (await this.applyAndLocate(manifest, checkOffline)).line;
  }

  async applyAndLocate(manifest: KubeObject, checkOffline?: CheckOffline): Promise<AppliedLine> {
    const { dryRun } = this.#writeOptions;
    if (manifest.metadata.name === undefined && manifest.metadata.generateName !== undefined)
      throw new UsageError('cannot use generateName with apply: set metadata.name');
    const name = nameOf(manifest);
    const resource = await this.#resourceOf(manifest);
    const namespaces = { flag: this.#options.namespace, context: this.#client.namespace };
    if (resource === undefined) {
      const crd = this.#crdOf(manifest)?.object;
      const namespaced = getOptionalString(crd, 'spec', 'scope') === 'Namespaced';
      const namespace = namespaceOf(manifest, { namespaced }, namespaces);
      const singular = manifest.kind.toLowerCase();
      const label = formatObjectName({ groupVersion: manifest.apiVersion, singular }, name);
      const line = await this.#skipInDryRun(manifest, { label, missing: 'CRD', checkOffline });
      return { namespace, line };
    }
    const namespace = namespaceOf(manifest, resource, namespaces);
    const object = { ...manifest, metadata: { ...manifest.metadata } };
    if (namespace === undefined) delete object.metadata.namespace;
    else object.metadata.namespace = namespace;
    const label = formatObjectName(resource, name);
    const path = resourcePath(resource, namespace, name);
    const endpoint =
      this.#options.endpointOf?.(object, this.#writeOptions, path) ??
      new HttpEndpoint(this.#client, path, this.#writeOptions);
    let result: string;
    try {
      if (this.#options.force === true) {
        // This module loads the rules of quotas, which no other apply needs.
        const { applyWithForce } = await import('./force-apply.js');
        const context = { client: this.#client, endpoint, resource, path, label };
        result = await applyWithForce(context, object);
      } else result = await this.#applyObject(endpoint, object);
    } catch (error) {
      const isNotFound = error instanceof ServerError && error.code === 404;
      if (!isNotFound || dryRun === 'none' || !this.#createdNamespaces.has(namespace)) throw error;
      const line = await this.#skipInDryRun(manifest, {
        label,
        missing: 'namespace',
        checkOffline,
      });
      return { namespace, line };
    }
    if (isCrd(object)) this.#crds.push({ object, endpoint });
    if (isNamespace(object) && result === 'created') this.#createdNamespaces.add(name);
    if (this.#options.serverSide === true) result = 'serverside-applied';
    return { namespace, line: `${label} ${result}${dryRunSuffixes[dryRun]}` };
  }

  #crdOf(object: KubeObject): AppliedObject | undefined {
    return this.#crds.find((applied) => servesKindOf(applied.object, object));
  }

  #applyObject(endpoint: ObjectEndpoint, object: KubeObject): Promise<string> {
    const { fieldManager: manager, forceConflicts: force } = this.#options;
    // Scripts use these two flags without --server-side and rely on field ownership.
    const isServerSide = this.#options.serverSide ?? (manager ?? force) !== undefined;
    if (!isServerSide) return applyClientSide(endpoint, object);
    const adoptsFromKubectl =
      manager === kubectlManager || (this.#options.serverSide === true && manager === undefined);
    return applyServerSide(endpoint, object, { force: force ?? false, adoptsFromKubectl });
  }

  /** A dry run stores no Namespace or CRD, so the server cannot check the objects that need one. */
  async #skipInDryRun(
    object: KubeObject,
    { label, missing, checkOffline }: SkippedObject,
  ): Promise<string> {
    if (this.#writeOptions.dryRun === 'server') {
      await checkOffline?.(this.#crdOf(object)?.object);
      this.#options.onWarning(`${label} was not validated: its ${missing} does not exist yet`);
    }
    return `${label} created${dryRunSuffixes.client}`;
  }

  /** Waits for a kind that this set defines. In a dry run, resolves to undefined instead. */
  async #resourceOf(object: KubeObject): Promise<ServedResource | undefined> {
    const deadline = Date.now() + crdTimeoutMs;
    for (;;) {
      try {
        return await this.#resources.resolveKind(object.apiVersion, object.kind);
      } catch (error) {
        const crd = this.#crdOf(object);
        if (!(error instanceof UsageError) || crd === undefined) throw error;
        if (this.#writeOptions.dryRun !== 'none') return undefined;
        const conflict = namesConflictOf((await crd.endpoint.get()) ?? crd.object);
        if (conflict !== undefined) throw new Error(conflict, { cause: error });
        if (Date.now() > deadline) {
          // Other objects of this kind fail at once.
          this.#crds.splice(this.#crds.indexOf(crd), 1);
          throw error;
        }
        await this.#client.pause(crdPollIntervalMs);
        this.#resources.invalidate(object.apiVersion);
      }
    }
  }
}

/** Whether a CRD serves the object's kind in the object's version. */
function servesKindOf(crd: KubeObject, { apiVersion, kind }: KubeObject): boolean {
  const { group, version } = parseApiVersion(apiVersion);
  return (
    getOptionalString(crd, 'spec', 'group') === group &&
    getOptionalString(crd, 'spec', 'names', 'kind') === kind &&
    getObjects(crd, 'spec', 'versions').some(
      ({ name, served }) => name === version && served === true,
    )
  );
}
