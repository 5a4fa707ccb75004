// Applies a set of manifests as `kubectl apply` does.
import { equalJson } from '../../apiserver/apimachinery/json/json.ts';
import { parseApiVersion, type KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { kubectlManager } from '../../apiserver/patch/managed-fields/last-applied.ts';
import { getOrCompute } from '../../runtime/collections/collections.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { isCrd, namesConflictOf } from './apply-order.ts';
import { ServerError, type ApiClient } from '../api-client.ts';
import { applyClientSide, applyServerSide, type ApplyResult } from './apply-object.ts';
import { DryRunEndpoint } from './dry-run-endpoint.ts';
import { UnstoredObjects } from './unstored-objects.ts';
import { dryRunSuffixes, nameOf, namespaceOf } from '../manifests/manifests.ts';
import {
  fieldValidations,
  HttpEndpoint,
  type ObjectEndpoint,
  type WriteOptions,
} from '../object-endpoint.ts';
import { formatObjectName, resourcePath, RestMapper, type ServedResource } from '../rest-mapper.ts';
import {
  getObjects,
  getOptionalString,
  valueAt,
} from '../../apiserver/apimachinery/field-accessors.ts';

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
  /** Replaces or wraps the `standard` endpoint of each object. Discovery always uses HTTP. */
  readonly endpointOf?:
    | ((object: KubeObject, options: WriteOptions, standard: ObjectEndpoint) => ObjectEndpoint)
    | undefined;
}

/**
 * Checks an object that a server dry run cannot check, and rejects if it is invalid. `newCrd` is
 * the object's CRD, if that is part of the set.
 */
type CheckOffline = (newCrd: KubeObject | undefined) => Promise<void>;

interface Target {
  readonly object: KubeObject;
  readonly resource: ServedResource;
  readonly path: string;
  /** Names the object, as in `pod/web`. */
  readonly label: string;
}

export interface AppliedLine {
  /** The line to print, such as `pod/web created`. */
  readonly line: string;
  /** Undefined for a cluster-scoped object. */
  readonly namespace: string | undefined;
}

interface AppliedCrd {
  readonly object: KubeObject;
  readonly endpoint: ObjectEndpoint;
  /** Whether a server dry run has changed its versions, so that the server uses other schemas. */
  readonly isOutdated: boolean;
}

/** Applies the objects of one set, and remembers those that later ones need. */
export class Applier {
  readonly #client: ApiClient;
  readonly #options: ApplierOptions;
  readonly #writeOptions: WriteOptions;
  readonly #resources: RestMapper;
  readonly #crds: AppliedCrd[] = [];
  readonly #unstored = new UnstoredObjects();
  readonly #dryRunEndpoints = new Map<string, DryRunEndpoint>();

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
      if (dryRun === 'server') {
        await checkOffline?.(crd);
        this.#warnOfSkippedCheck(label, 'CRD does not exist yet');
      }
      return { namespace, line: this.#formatLine(label, 'created', 'client') };
    }
    const namespace = namespaceOf(manifest, resource, namespaces);
    const object = { ...manifest, metadata: { ...manifest.metadata } };
    if (namespace === undefined) delete object.metadata.namespace;
    else object.metadata.namespace = namespace;
    const label = formatObjectName(resource, name);
    const path = resourcePath(resource, namespace, name);
    const target = { object, resource, path, label };
    const line = await (dryRun === 'server'
      ? this.#applyInServerDryRun(target, checkOffline)
      : this.#write(target, dryRun).then((result) => this.#formatLine(label, result, dryRun)));
    return { namespace, line };
  }

  /** A dry run stores nothing, so an object that needs an earlier one is checked offline. */
  async #applyInServerDryRun(target: Target, checkOffline?: CheckOffline): Promise<string> {
    const { object, label } = target;
    const crd = this.#crdOf(object);
    const outdatedReason = 'CRD is not updated yet';
    let result: ApplyResult;
    try {
      result = await this.#write(target, 'server');
    } catch (error) {
      const missingKind = this.#unstored.findCause(error, object);
      // A server-side apply reports an unknown field with a 500.
      const isInvalid = error instanceof ServerError && [400, 422, 500].includes(error.code);
      if (missingKind === undefined && !(isInvalid && crd?.isOutdated === true)) throw error;
      await checkOffline?.(crd?.object);
      const missing = missingKind === 'Namespace' ? 'namespace' : missingKind;
      const reason = missing === undefined ? outdatedReason : `${missing} does not exist yet`;
      this.#warnOfSkippedCheck(label, reason);
      return this.#formatLine(label, await this.#write(target, 'client'), 'client');
    }
    if (crd?.isOutdated === true) {
      // An update may keep a value that the new schema rejects, so only a creation is checked.
      if (result === 'created') await checkOffline?.(crd.object);
      this.#warnOfSkippedCheck(label, outdatedReason);
    }
    return this.#formatLine(label, result, 'server');
  }

  #warnOfSkippedCheck(label: string, reason: string): void {
    this.#options.onWarning(`${label} was not validated: its ${reason}`);
  }

  #formatLine(label: string, result: ApplyResult, dryRun: WriteOptions['dryRun']): string {
    const outcome = this.#options.serverSide === true ? 'serverside-applied' : result;
    return `${label} ${outcome}${dryRunSuffixes[dryRun]}`;
  }

  async #write(target: Target, dryRun: WriteOptions['dryRun']): Promise<ApplyResult> {
    const { object, resource, path, label } = target;
    const endpoint = this.#endpointOf(target, { ...this.#writeOptions, dryRun });
    let result: ApplyResult;
    if (this.#options.force === true) {
      // This module loads the rules of quotas, which no other apply needs.
      const { applyWithForce } = await import('./force-apply.ts');
      const context = { client: this.#client, endpoint, resource, path, label };
      result = await applyWithForce(context, object);
    } else result = await this.#applyObject(endpoint, object);
    if (dryRun !== 'none' && result === 'created') this.#unstored.add(object);
    if (isCrd(object)) {
      const mayBeOutdated = dryRun === 'server' && result === 'configured';
      const isOutdated = mayBeOutdated && (await this.#changesVersions(path, endpoint));
      this.#crds.push({ object, endpoint, isOutdated });
    }
    return result;
  }

  #endpointOf({ object, resource, path }: Target, options: WriteOptions): ObjectEndpoint {
    const client = this.#client;
    const http = new HttpEndpoint(client, path, options);
    const schemas = { client, plural: resource.plural, crd: this.#crdOf(object)?.object };
    const standard =
      options.dryRun === 'none'
        ? http
        : getOrCompute(
            this.#dryRunEndpoints,
            `${options.dryRun} ${path}`,
            () => new DryRunEndpoint(http, schemas),
          );
    return this.#options.endpointOf?.(object, options, standard) ?? standard;
  }

  async #changesVersions(path: string, dryRunEndpoint: ObjectEndpoint): Promise<boolean> {
    const live = await new HttpEndpoint(this.#client, path, this.#writeOptions).get();
    const preview = await dryRunEndpoint.get();
    return !equalJson(valueAt(live, ['spec', 'versions']), valueAt(preview, ['spec', 'versions']));
  }

  #crdOf(object: KubeObject): AppliedCrd | undefined {
    return this.#crds.find((applied) => servesKindOf(applied.object, object));
  }

  #applyObject(endpoint: ObjectEndpoint, object: KubeObject): Promise<ApplyResult> {
    const { fieldManager: manager, forceConflicts: force } = this.#options;
    // Scripts use these two flags without --server-side and rely on field ownership.
    const isServerSide = this.#options.serverSide ?? (manager ?? force) !== undefined;
    if (!isServerSide) return applyClientSide(endpoint, object);
    const adoptsFromKubectl =
      manager === kubectlManager || (this.#options.serverSide === true && manager === undefined);
    return applyServerSide(endpoint, object, { force: force ?? false, adoptsFromKubectl });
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
