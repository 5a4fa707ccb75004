// Creates the `crds` and `objects` of startCluster, or updates them in an existing data directory.
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { ApiError } from '../../../apiserver/apimachinery/api-error.ts';
import { equalJson } from '../../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../../apiserver/apimachinery/local-client-types.ts';
import type { SourceManifest } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { WatchesSuspendedError } from '../../../apiserver/storage/store-errors.ts';
import { ClusterError } from '../../cluster-error.ts';
import {
  inApplyOrder,
  isCrd,
  isEstablished,
  namesConflictOf,
} from '../../../client/apply/apply-order.ts';
import { createApplyPatch, withoutRepeatedItems } from '../../../client/apply/apply-patch.ts';
import { loadSources, nameOf, type ManifestSource } from './manifests.ts';

export interface InitialObjects {
  readonly crds: readonly ManifestSource[];
  readonly objects: readonly ManifestSource[];
}

interface ApplyOptions {
  /** An aborted signal ends the wait for CRDs without an error. */
  readonly signal?: AbortSignal;
  /** Repeats an idempotent step that an outage of the store has interrupted. */
  readonly retry: (step: () => Promise<void>) => Promise<void>;
}

const writeOptions = { fieldManager: 'frontdesk', fieldValidation: 'Strict' } as const;

/** Concurrent writes share a commit, which halves their cost. */
const maxBatchSize = 50;

/** Manifests that were exported from another cluster carry these fields. */
const serverFields = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields'];

/** Rejects with ClusterError. */
export async function createInitialObjects(
  client: LocalClient,
  { crds, objects }: InitialObjects,
  options: ApplyOptions,
): Promise<void> {
  const [definitions, others] = await Promise.all([
    forOption('crds', loadCrds(crds)),
    forOption('objects', loadSources(objects)),
  ]);
  await forOption('crds', applyManifests(client, definitions, options));
  await forOption('objects', applyManifests(client, inApplyOrder(others), options));
}

/** Attributes a failure to the option that caused it. */
const forOption = <T>(option: keyof InitialObjects, work: Promise<T>): Promise<T> =>
  work.catch((cause: unknown) => {
    throw new ClusterError(`${option}: ${errorMessage(cause)}`, { option, cause });
  });

/** Skips other kinds, and the partial CRDs that kubebuilder keeps as kustomize patches. */
async function loadCrds(sources: readonly ManifestSource[]): Promise<SourceManifest[]> {
  const crds = (await loadSources(sources)).filter(
    ({ object }) =>
      isCrd(object) && isJsonObject(object['spec']) && object['spec']['group'] !== undefined,
  );
  if (sources.length > 0 && crds.length === 0)
    throw new Error(`no CustomResourceDefinition in ${sources.map(nameOf).join(', ')}`);
  return crds;
}

/** Creates or updates the objects in the given order. An error names the manifest's source. */
export async function applyManifests(
  client: LocalClient,
  manifests: readonly SourceManifest[],
  { signal, retry }: ApplyOptions = { retry: (step) => step() },
): Promise<void> {
  for (const batch of batchesOf(manifests)) {
    const outcomes = await Promise.allSettled(
      batch.map((manifest) => applyOne(client, manifest, retry)),
    );
    // The error to report is the first in file order, not the first in time.
    for (const outcome of outcomes) if (outcome.status === 'rejected') throw outcome.reason;
    const crds = batch.map(({ object }) => object).filter(isCrd);
    await retry(() => waitUntilEstablished(client, crds, signal));
  }
}

/** Groups consecutive objects of one kind. They are independent unless a name is repeated. */
function* batchesOf(manifests: readonly SourceManifest[]): Iterable<readonly SourceManifest[]> {
  let batch = new Map<string, SourceManifest>();
  let batchKind = '';
  for (const manifest of manifests) {
    const { apiVersion, kind, metadata } = manifest.object;
    const id = `${metadata.namespace ?? 'default'}/${metadata.name ?? ''}`;
    if (`${apiVersion} ${kind}` !== batchKind || batch.has(id) || batch.size === maxBatchSize) {
      if (batch.size > 0) yield [...batch.values()];
      batch = new Map();
      batchKind = `${apiVersion} ${kind}`;
    }
    batch.set(id, manifest);
  }
  if (batch.size > 0) yield [...batch.values()];
}

async function applyOne(
  client: LocalClient,
  { object, source }: SourceManifest,
  retry: ApplyOptions['retry'],
): Promise<void> {
  try {
    await retry(async () => {
      const stored = await createOrUpdate(client, withoutServerFields(object));
      await writeStatus(client, object, stored);
    });
  } catch (cause) {
    const name = object.metadata.name ?? '';
    throw new Error(`${source}: ${object.kind} ${name}: ${errorMessage(cause)}`, { cause });
  }
}

/** Also drops an empty or null namespace, which means the default one. */
function withoutServerFields(object: KubeObject): KubeObject {
  const fields = Object.entries(object.metadata).filter(
    ([name, value]) => !serverFields.includes(name) && value !== null && value !== '',
  );
  return { ...object, metadata: Object.fromEntries(fields) };
}

async function createOrUpdate(client: LocalClient, object: KubeObject): Promise<KubeObject> {
  try {
    return await client.create(object, writeOptions);
  } catch (error) {
    // An existing object does not always cause AlreadyExists: the request can fail earlier, on
    // the node port, cluster IP or quota that the object itself holds.
    if (!(error instanceof ApiError) || object.metadata.name === undefined) throw error;
    const live = await client.get(object).catch(() => Promise.reject(error));
    if (equalJson(withoutRepeatedItems(object), object))
      return client.apply(object, { ...writeOptions, force: true });
    // Server-side apply rejects repeated list keys, such as two env entries with one name.
    const change = createApplyPatch({}, object, live);
    if (change === undefined) return live;
    return client.patch(object, change.patch, { ...writeOptions, type: change.type });
  }
}

/**
 * Writes the manifest's status, which the server ignores on create. Placeholders are skipped:
 * generators emit `status: {}`, and the status of a CRD belongs to the server.
 */
async function writeStatus(
  client: LocalClient,
  manifest: KubeObject,
  stored: KubeObject,
): Promise<void> {
  const { status } = manifest;
  if (isCrd(manifest) || !hasValues(status) || equalJson(status, stored['status'])) return;
  // `change` retries if a controller has updated the object in the meantime.
  await client
    .change(stored, (current) => ({ ...current, status }), { subresource: 'status' })
    .catch((error: unknown) => {
      // Without a status subresource, the status was stored with the rest of the object.
      if (!(error instanceof ApiError) || error.reason !== 'NotFound') throw error;
    });
}

const hasValues = (value: Json | undefined): boolean =>
  typeof value === 'object' ? Object.values(value ?? {}).some(hasValues) : value !== undefined;

/** The server serves a CRD's resources from the moment that it is established. */
async function waitUntilEstablished(
  client: LocalClient,
  crds: readonly KubeObject[],
  signal: AbortSignal | undefined,
): Promise<void> {
  const pending = new Set(crds.map(({ metadata }) => metadata.name));
  if (pending.size === 0) return;
  const kind = { apiVersion: 'apiextensions.k8s.io/v1', kind: 'CustomResourceDefinition' };
  for await (const { object } of client.watch(kind, { signal })) {
    if (!pending.has(object.metadata.name)) continue;
    const conflict = namesConflictOf(object);
    if (conflict !== undefined) throw new Error(conflict);
    if (isEstablished(object)) pending.delete(object.metadata.name);
    if (pending.size === 0) return;
  }
  if (!signal?.aborted) throw new WatchesSuspendedError('the watch of the CRDs has ended');
}
