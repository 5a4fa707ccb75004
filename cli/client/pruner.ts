// `apply --prune` and `diff --prune`: finds and deletes the objects that an earlier client-side
// apply created and that are not in the manifests. The rules are based on kubectl's, in
// https://kubernetes.io/docs/tasks/manage-kubernetes-objects/declarative-config/#alternative-kubectl-apply-f-directory-prune
import { parseApiVersion, type KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { lastAppliedAnnotation } from '../../apiserver/patch/managed-fields/last-applied.ts';
import { ServerError, type ApiClient } from '../../client/api-client.ts';
import { isNamespace } from '../../client/apply/apply-order.ts';
import {
  deleteObject,
  warnOfFinalizers,
  type DeleteOptions,
} from '../../client/apply/delete-object.ts';
import {
  formatObjectName,
  resourcePath,
  RestMapper,
  type ServedResource,
} from '../../client/rest-mapper.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { readList } from './objects.ts';
import type { AppliedManifest } from './recording-applier.ts';

const defaultAllowlist = [
  'core/v1/ConfigMap',
  'core/v1/Endpoints',
  'core/v1/PersistentVolumeClaim',
  'core/v1/Pod',
  'core/v1/ReplicationController',
  'core/v1/Secret',
  'core/v1/Service',
  'batch/v1/Job',
  'batch/v1/CronJob',
  'networking.k8s.io/v1/Ingress',
  'apps/v1/DaemonSet',
  'apps/v1/Deployment',
  'apps/v1/ReplicaSet',
  'apps/v1/StatefulSet',
  'core/v1/Namespace',
  'core/v1/PersistentVolume',
];

export interface PruneFlags {
  readonly namespace?: string | undefined;
  readonly selector?: string | undefined;
  readonly 'prune-allowlist'?: readonly string[] | undefined;
}

export interface PruneCandidate {
  readonly resource: ServedResource;
  readonly object: KubeObject;
}

export class Pruner {
  readonly #client: ApiClient;
  readonly #flags: PruneFlags;
  readonly #resources: readonly ServedResource[];

  private constructor(client: ApiClient, flags: PruneFlags, resources: readonly ServedResource[]) {
    this.#client = client;
    this.#flags = flags;
    this.#resources = resources;
  }

  /** Resolves the allowlist, so that a mistake in it is reported before anything is applied. */
  static async open(client: ApiClient, flags: PruneFlags): Promise<Pruner> {
    const mapper = new RestMapper(client);
    const resources: ServedResource[] = [];
    for (const entry of flags['prune-allowlist'] ?? defaultAllowlist)
      resources.push(await resolveEntry(mapper, entry));
    return new Pruner(client, flags, resources);
  }

  /** Lists all candidates before any is deleted, so that a failed list leaves nothing half done. */
  async findCandidates(
    applied: readonly AppliedManifest[],
    onWarning: (text: string) => void,
  ): Promise<PruneCandidate[]> {
    const { selector: labelSelector } = this.#flags;
    // The name also identifies an object that a dry run did not send. The UID also identifies one
    // that two groups serve, such as an Event.
    const keptNames = new Set(
      applied.map(({ after, namespace }) => objectPathOf(after, namespace)),
    );
    const seenUids = new Set(applied.map(({ after }) => after.metadata.uid));
    const candidates: PruneCandidate[] = [];
    for (const [resource, namespace] of this.#collections(applied)) {
      const path = resourcePath(resource, namespace);
      const query = labelSelector === undefined ? {} : { labelSelector };
      for (const object of (await readList(this.#client, path, query)).items) {
        const { uid, annotations } = object.metadata;
        if (annotations?.[lastAppliedAnnotation] === undefined || seenUids.has(uid)) continue;
        if (keptNames.has(objectPathOf(object, namespace))) continue;
        seenUids.add(uid);
        const reason = this.#findReasonToKeep({ resource, object }, applied);
        const label = formatObjectName(resource, object.metadata.name);
        if (reason === undefined) candidates.push({ resource, object });
        else onWarning(`${label} is not pruned, because ${reason}`);
      }
    }
    return candidates;
  }

  /** kubectl prunes these too, so that one application's manifests delete another's namespace. */
  #findReasonToKeep(
    { resource, object }: PruneCandidate,
    applied: readonly AppliedManifest[],
  ): string | undefined {
    if (isNamespace(object) && applied.some((it) => it.namespace === object.metadata.name))
      return 'the manifests have objects in it';
    if (resource.namespaced || this.#flags['prune-allowlist'] !== undefined) return undefined;
    return `that can delete the data in it; to prune it, pass --prune-allowlist=core/v1/${object.kind}`;
  }

  /** Yields the collections in the namespaces of the manifests and of -n, then the others. */
  *#collections(
    applied: readonly AppliedManifest[],
  ): Generator<[resource: ServedResource, namespace?: string]> {
    for (const namespace of new Set([this.#flags, ...applied].map((it) => it.namespace))) {
      if (namespace === undefined) continue;
      for (const resource of this.#resources) if (resource.namespaced) yield [resource, namespace];
    }
    for (const resource of this.#resources) if (!resource.namespaced) yield [resource];
  }

  async delete({ resource, object }: PruneCandidate, options: DeleteOptions): Promise<void> {
    const { namespace, name = '', uid } = object.metadata;
    const path = resourcePath(resource, namespace, name);
    try {
      const deletion = await deleteObject(this.#client, path, { ...options, uid });
      warnOfFinalizers(formatObjectName(resource, name), deletion, options.onWarning);
    } catch (error) {
      // The object can have gone with its owner, which was pruned before it.
      if (!(error instanceof ServerError && error.code === 404)) throw error;
    }
  }
}

const objectPathOf = ({ apiVersion, kind, metadata }: KubeObject, namespace = ''): string =>
  [parseApiVersion(apiVersion).group, kind, namespace, metadata.name].join('/');

async function resolveEntry(mapper: RestMapper, entry: string): Promise<ServedResource> {
  const [, group = '', version, kind] = /^(?:core|([^/]*))\/([^/]+)\/([^/]+)$/.exec(entry) ?? [];
  if (version === undefined || kind === undefined) {
    throw new UsageError(
      `--prune-allowlist: expected GROUP/VERSION/KIND, such as core/v1/ConfigMap, not ${JSON.stringify(entry)}`,
    );
  }
  try {
    return await mapper.resolveKind(group === '' ? version : `${group}/${version}`, kind);
  } catch (error) {
    // kubectl also accepts the kind in lower case.
    return mapper.resolveName(`${kind}.${version}.${group}`).catch(() => {
      throw error;
    });
  }
}
