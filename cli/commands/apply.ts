// frontdesk apply. As in kubectl, an object that fails does not stop the others.
import { setTimeout as delay } from 'node:timers/promises';
import { ApiClient, ServerError } from '../../cluster/client/api-client.js';
import { applyClientSide, applyServerSide } from '../../cluster/client/apply-object.js';
import { parseClientArguments, type ClientArguments } from '../client/flags.js';
import { useKubectlError } from '../client/kubectl-advice.js';
import {
  dryRunSuffixes,
  loadManifests,
  nameOf,
  namespaceOf,
  reportError,
  sourceOfError,
} from '../../cluster/client/manifests.js';
import { ObjectEndpoint, type WriteOptions } from '../../cluster/client/object-endpoint.js';
import {
  resourcePath,
  RestMapper,
  formatObjectName,
  type ServedResource,
} from '../../cluster/client/rest-mapper.js';
import {
  isCrd,
  isNamespace,
  namesConflictOf,
} from '../../cluster/server/initial-objects/apply-order.js';
import { UsageError } from '../../cluster/flags/config.js';
import {
  isJsonObject,
  parseApiVersion,
  type KubeObject,
} from '../../apiserver/apimachinery/kube-object.js';

type Flags = ClientArguments['flags'];

const fieldValidations = { strict: 'Strict', warn: 'Warn', ignore: 'Ignore' };
const crdTimeoutMs = 30_000;
const crdPollIntervalMs = 25;

export async function apply(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseClientArguments('apply', argv);
  if (/^(?:edit|set|view)-last-applied$/.test(positionals[0] ?? ''))
    throw useKubectlError('apply has no subcommands', argv);
  if (positionals.length > 0) {
    const files = flags.filename === undefined ? positionals : [flags.filename, ...positionals];
    throw new UsageError(`name the manifests with -f: apply -f ${files.join(' -f ')}`);
  }
  if (flags['server-side'] === false && flags['force-conflicts'] === true)
    throw new UsageError('--force-conflicts only works with --server-side');
  const { manifests, errors } = await loadManifests(flags);
  for (const error of errors) reportError(error);
  let exitCode = errors.length === 0 ? 0 : 1;
  const client = await ApiClient.open(flags.kubeconfig, flags);
  const applier = new Applier(client, flags);
  for (const manifest of manifests) {
    try {
      process.stdout.write(`${await applier.apply(manifest.object)}\n`);
    } catch (error) {
      reportError(error, sourceOfError(error, manifest));
      exitCode = 1;
    }
  }
  client.close();
  return exitCode;
}

interface AppliedObject {
  readonly object: KubeObject;
  readonly endpoint: ObjectEndpoint;
}

/** Applies the objects of one set, and remembers the Namespaces and CRDs that later ones need. */
export class Applier {
  readonly #client: ApiClient;
  readonly #flags: Flags;
  readonly #defaultNamespace: string;
  readonly #options: WriteOptions;
  readonly #resources: RestMapper;
  readonly #crds: AppliedObject[] = [];
  readonly #createdNamespaces = new Set<string | undefined>();

  constructor(client: ApiClient, flags: Flags, defaultNamespace = client.namespace) {
    this.#defaultNamespace = defaultNamespace;
    this.#client = client;
    this.#flags = flags;
    this.#resources = new RestMapper(client);
    this.#options = {
      fieldManager: flags['field-manager'] ?? 'frontdesk',
      fieldValidation: fieldValidations[flags.validate ?? 'strict'],
      dryRun: flags['dry-run'] ?? 'none',
    };
  }

  /** Resolves to the line to print. */
  async apply(manifest: KubeObject): Promise<string> {
    const { dryRun } = this.#options;
    if (manifest.metadata.name === undefined && manifest.metadata.generateName !== undefined)
      throw new UsageError('cannot use generateName with apply: set metadata.name');
    const name = nameOf(manifest);
    const resource = await this.#resourceOf(manifest);
    if (resource === undefined) {
      const defined = { groupVersion: manifest.apiVersion, singular: manifest.kind.toLowerCase() };
      return this.#skipInDryRun(formatObjectName(defined, name), 'CRD');
    }
    const namespaces = { flag: this.#flags.namespace, context: this.#defaultNamespace };
    const namespace = namespaceOf(manifest, resource, namespaces);
    const object = { ...manifest, metadata: { ...manifest.metadata } };
    if (namespace === undefined) delete object.metadata.namespace;
    else object.metadata.namespace = namespace;
    const label = formatObjectName(resource, name);
    const path = resourcePath(resource, namespace, name);
    const endpoint = new ObjectEndpoint(this.#client, path, this.#options);
    let result: string;
    try {
      result = await this.#applyObject(endpoint, object);
    } catch (error) {
      const isNotFound = error instanceof ServerError && error.code === 404;
      if (!isNotFound || dryRun === 'none' || !this.#createdNamespaces.has(namespace)) throw error;
      return this.#skipInDryRun(label, 'namespace');
    }
    if (isCrd(object)) this.#crds.push({ object, endpoint });
    if (isNamespace(object) && result === 'created') this.#createdNamespaces.add(name);
    if (this.#flags['server-side'] === true) result = 'serverside-applied';
    return `${label} ${result}${dryRunSuffixes[dryRun]}`;
  }

  #applyObject(endpoint: ObjectEndpoint, object: KubeObject): Promise<string> {
    const { 'field-manager': manager, 'force-conflicts': force } = this.#flags;
    // Scripts use these two flags without --server-side and rely on field ownership.
    const isServerSide = this.#flags['server-side'] ?? (manager ?? force) !== undefined;
    if (!isServerSide) return applyClientSide(endpoint, object);
    const adoptsFromKubectl = this.#flags['server-side'] === true && manager === undefined;
    return applyServerSide(endpoint, object, { force: force ?? false, adoptsFromKubectl });
  }

  /** A dry run stores no Namespace or CRD, so the server cannot check the objects that need one. */
  #skipInDryRun(label: string, missing: string): string {
    if (this.#options.dryRun === 'server')
      process.stderr.write(
        `Warning: ${label} was not validated: its ${missing} does not exist yet\n`,
      );
    return `${label} created${dryRunSuffixes.client}`;
  }

  /** Waits for a kind that this set defines. In a dry run, resolves to undefined instead. */
  async #resourceOf(object: KubeObject): Promise<ServedResource | undefined> {
    const deadline = Date.now() + crdTimeoutMs;
    for (;;) {
      try {
        return await this.#resources.resolveKind(object.apiVersion, object.kind);
      } catch (error) {
        const crd = this.#crds.find((applied) => servesKindOf(applied.object, object));
        if (!(error instanceof UsageError) || crd === undefined) throw error;
        if (this.#options.dryRun !== 'none') return undefined;
        const conflict = namesConflictOf((await crd.endpoint.get()) ?? crd.object);
        if (conflict !== undefined) throw new Error(conflict, { cause: error });
        if (Date.now() > deadline) {
          // Other objects of this kind fail at once.
          this.#crds.splice(this.#crds.indexOf(crd), 1);
          throw error;
        }
        await delay(crdPollIntervalMs);
        this.#resources.invalidate(object.apiVersion);
      }
    }
  }
}

/** Whether a CRD serves the object's kind in the object's version. */
function servesKindOf({ spec }: KubeObject, { apiVersion, kind }: KubeObject): boolean {
  if (!isJsonObject(spec)) return false;
  const { group, version } = parseApiVersion(apiVersion);
  const { names, versions } = spec;
  return (
    spec['group'] === group &&
    isJsonObject(names) &&
    names['kind'] === kind &&
    Array.isArray(versions) &&
    versions.some(
      (entry) => isJsonObject(entry) && entry['name'] === version && entry['served'] === true,
    )
  );
}
