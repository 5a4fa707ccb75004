// Migrates a resource by sending an empty server-side apply to each object older than the
// migration. The API server then rewrites any object that is not in the current storage version.
// Rewritten objects get a newer resourceVersion, so an interrupted migration resumes with the rest.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import { apiVersionOf, type KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { keyFor } from '../../apiserver/apimachinery/object-key.ts';
import { parseTime } from '../../apiserver/apimachinery/time.ts';
import type { Resource, Verb } from '../../apiserver/kinds/resource.ts';
import { getObject, getString } from '../../apiserver/apimachinery/field-accessors.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import { yieldToEventLoop } from '../../runtime/scheduler/yield.ts';
import type { ControllerContext } from '../framework/types.ts';
import { inParallel } from '../../runtime/concurrency/in-parallel.ts';
import type { ControllerApi } from '../framework/controller-api.ts';

/** A permanent error, which marks the migration as failed. */
export class MigrationFailure extends Error {}

/**
 * Concurrency is low because writes that share a log entry complete in one event-loop iteration,
 * and a migration is not urgent.
 */
const concurrency = 8;
const requiredVerbs: readonly Verb[] = ['update', 'patch', 'list'];
/** How long after its creation a migration waits for its resource to be served. */
const discoveryTimeoutMs = 60_000;

export interface StartingVersion {
  readonly resourceVersion: string;
  /** True if the version is not yet recorded in the migration's status. */
  readonly isNew: boolean;
}

/** Returns the resourceVersion up to which objects are migrated. */
export async function startingVersion(
  { api, clock }: ControllerContext,
  migration: KubeObject,
): Promise<StartingVersion> {
  const recorded = getString(migration, 'status', 'resourceVersion');
  if (recorded !== '') return { resourceVersion: recorded, isNew: false };
  const served = findMigratedResource(api, migration);
  if (served === undefined) {
    const sinceMs = clock.now() - (parseTime(migration.metadata.creationTimestamp ?? '') ?? 0);
    if (sinceMs < discoveryTimeoutMs)
      throw new Error('the resource of a storage migration is not served');
    throw new MigrationFailure('resource does not exist in discovery');
  }
  if (requiredVerbs.some((verb) => !served.verbs.includes(verb))) {
    const name = `${served.group}/${served.version}, Resource=${served.plural}`;
    const needed = requiredVerbs.join(' ');
    throw new MigrationFailure(
      `resource ${JSON.stringify(name)} does not support discovery operations: [${needed}]`,
    );
  }

  return { resourceVersion: String(await api.lister(served).sync()), isNew: true };
}

/**
 * Rewrites the objects of a migration.
 * @throws MigrationFailure on a permanent error. After any other error, a retry resumes the work.
 */
export async function migrateObjects(
  { api, signal }: ControllerContext,
  client: LocalClient,
  migration: KubeObject,
  isActive: () => boolean,
): Promise<void> {
  const served = findMigratedResource(api, migration);
  if (served === undefined)
    throw new MigrationFailure(unhandled('the resource is no longer served'));
  const upTo = Number(getString(migration, 'status', 'resourceVersion'));
  const entries = await api.lister(served).list(undefined, { type: 'at-least', revision: upTo });
  // A controller's write can keep an older version (keep-stored-fields.ts).
  const anyWriteMigrates = (served.apiVersions?.size ?? 1) === 1;
  const pending = anyWriteMigrates ? entries.filter(({ revision }) => revision <= upTo) : entries;
  const migrate = async (entry: StoredEntry): Promise<void> => {
    if (signal.aborted || !isActive()) return;
    // Yields before every object, however small, so that other requests are served.
    await yieldToEventLoop();
    if ((await rewrite(client, served, entry)) === 'done' || anyWriteMigrates) return;
    const latest = await api.lister(served).get(keyFor(entry.namespace, entry.name));
    if (latest !== undefined && latest.revision !== entry.revision) await migrate(latest);
  };
  await inParallel(pending, migrate, concurrency);
  signal.throwIfAborted();
}

/**
 * Finds the resource to migrate. Prefers the storage version if it is served, which avoids
 * converting objects twice.
 */
function findMigratedResource(
  { resources }: ControllerApi,
  migration: KubeObject,
): Resource | undefined {
  const resource = getObject(migration, 'spec', 'resource');
  const [group, plural] = [getString(resource, 'group'), getString(resource, 'resource')];
  const all = resources
    .all()
    .filter((served) => served.group === group && served.plural === plural);
  // A CRD can add a version to a built-in group with the same plural. The built-in resource wins.
  const builtIn = all.filter((served) => served.isCustom !== true);
  const candidates = builtIn.length > 0 ? builtIn : all;
  return (
    candidates.find(
      (served) => apiVersionOf(group, served.version) === served.storage.apiVersion,
    ) ?? candidates[0]
  );
}

const unhandled = (message: string): string => `migration encountered unhandled error: ${message}`;

/**
 * Rewrites one object. The UID and resourceVersion keep it from being recreated or written twice.
 */
async function rewrite(
  client: LocalClient,
  served: Resource,
  entry: StoredEntry,
): Promise<'done' | 'conflict'> {
  const { name, namespace, revision } = entry;
  const { uid } = entry.metadata;
  const apiVersion = apiVersionOf(served.group, served.version);
  const metadata = { name, namespace, uid, resourceVersion: String(revision) };
  try {
    await client.apply({ apiVersion, kind: served.kind, metadata });
    return 'done';
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // The object was changed, deleted or replaced since it was read.
    if (error.reason === 'Conflict') return 'conflict';
    if (transientReasons.has(error.reason)) throw error;
    throw new MigrationFailure(unhandled(error.message), { cause: error });
  }
}

const transientReasons: ReadonlySet<string> = new Set([
  'InternalError',
  'ServerTimeout',
  'ServiceUnavailable',
  'Timeout',
  'TooManyRequests',
]);
