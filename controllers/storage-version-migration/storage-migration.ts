// Runs StorageVersionMigrations, which rewrite all objects of a resource in its current storage
// version. Migrations of one resource run one at a time, oldest first. Progress is kept in the
// status, so a new leader resumes it. Reasons and messages match kube-controller-manager.
import type { KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { LocalClient } from '../../apiserver/apimachinery/local-client-types.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import { getOrCreateObject } from '../../apiserver/apimachinery/field-accessors.ts';
import { migratedResource } from '../../apiserver/kinds/storagemigration/storage-version-migration.ts';
import { isConditionTrue } from '../../apiserver/kinds/validation/status.ts';
import type { StoredEntry } from '../../apiserver/storage/cache/entry.ts';
import type { InformerEvent } from '../../apiserver/storage/informer.ts';
import type { ControllerContext } from '../framework/types.ts';
import { loopbackClient, objectRef, ignoreNotFoundOrConflict } from '../framework/client.ts';
import { WorkQueue } from '../../runtime/concurrency/work-queue.ts';
import { conditionsWith, type MetaCondition } from './conditions.ts';
import { markCrdMigrating, markCrdMigrated } from './crd-status.ts';
import { MigrationFailure, migrateObjects, startingVersion } from './migrate-objects.ts';

export const storageVersionMigratorName = 'storage-version-migrator-controller';

/** The maximum number of resources migrated concurrently. */
const maxConcurrency = 5;

export async function startStorageMigrations(context: ControllerContext): Promise<void> {
  const { api } = context;
  const migrationResource = ['v1', 'v1beta1']
    .map((version) =>
      api.resources.served.find('storagemigration.k8s.io', version, 'storageversionmigrations'),
    )
    .find((resource) => resource !== undefined);
  if (migrationResource === undefined) return;
  const migrations = new StorageMigrations(context, migrationResource);
  await api.lister(migrationResource).watch({
    signal: context.signal,
    onChange: (change) => {
      migrations.onChange(change);
    },
  }).synced;
}

const isRunning = (migration: KubeObject): boolean => isConditionTrue(migration, 'Running');
const isDone = (migration: KubeObject): boolean =>
  isConditionTrue(migration, 'Succeeded') || isConditionTrue(migration, 'Failed');

class StorageMigrations {
  readonly #context: ControllerContext;
  readonly #migrationResource: Resource;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  /** The unfinished migrations by name, for each resource such as `widgets.example.com`. */
  readonly #pending = new Map<string, Map<string, StoredEntry>>();

  constructor(context: ControllerContext, migrationResource: Resource) {
    this.#context = context;
    this.#migrationResource = migrationResource;
    this.#client = loopbackClient(context.api, storageVersionMigratorName);
    this.#queue = new WorkQueue((resource) => this.#advance(resource), context, maxConcurrency);
  }

  onChange({ path, before, after }: InformerEvent): void {
    const object = (after ?? before)?.read();
    if (object === undefined) return;
    const resource = migratedResource(object);
    const pending = this.#pending.get(resource) ?? new Map<string, StoredEntry>();
    if (after === undefined || (isDone(object) && !isRunning(object))) pending.delete(path);
    else pending.set(path, after);
    if (pending.size === 0) this.#pending.delete(resource);
    else this.#pending.set(resource, pending);
    this.#queue.add(resource, resource);
  }

  /**
   * Advances a resource's migrations by one step. The resulting status change triggers the next.
   */
  async #advance(resource: string): Promise<void> {
    // Reads fresh state. Finishing a migration twice would wrongly cover objects stored since.
    await this.#context.api.lister(this.#migrationResource).sync();
    const pending = [...(this.#pending.get(resource)?.values() ?? [])].map((entry) => entry.read());
    for (const migration of pending) if (isDone(migration)) await this.#finish(resource, migration);
    const waiting = pending.filter((migration) => !isDone(migration));
    const running = waiting.find(isRunning);
    if (running !== undefined) {
      await this.#run(resource, running);
      return;
    }
    const [next] = waiting.sort(byAge);
    if (next !== undefined) await this.#begin(resource, next);
  }

  async #begin(resource: string, migration: KubeObject): Promise<void> {
    const { name = '' } = migration.metadata;
    await markCrdMigrating(this.#context, resource, name);
    const message = 'The migration is running';
    await this.#setCondition(migration, running('True', 'MigrationRunning', message));
  }

  async #run(resource: string, migration: KubeObject): Promise<void> {
    const { name = '' } = migration.metadata;
    try {
      const version = await startingVersion(this.#context, migration);
      if (version.isNew) {
        await this.#updateStatus(migration, (status) => {
          status['resourceVersion'] = version.resourceVersion;
        });
        return;
      }
      const isActive = (): boolean => this.#pending.get(resource)?.has(name) === true;
      await migrateObjects(this.#context, this.#client, migration, isActive);
      if (!isActive()) return;
    } catch (error) {
      if (!(error instanceof MigrationFailure)) throw error;
      const reason = 'StorageVersionMigrationFailed';
      await this.#setCondition(migration, {
        type: 'Failed',
        status: 'True',
        reason,
        message: error.message,
      });
      return;
    }
    const reason = 'StorageVersionMigrationSucceeded';
    await this.#setCondition(migration, { type: 'Succeeded', status: 'True', reason, message: '' });
  }

  async #finish(resource: string, migration: KubeObject): Promise<void> {
    await markCrdMigrated(this.#context, resource, isConditionTrue(migration, 'Succeeded'));
    await this.#setCondition(migration, {
      ...running('False', 'MigrationCompleted', 'Migration completed'),
      observedGeneration: migration.metadata.generation,
    });
  }

  #setCondition(migration: KubeObject, condition: MetaCondition): Promise<void> {
    const now = formatTime(this.#context.clock.now());
    return this.#updateStatus(migration, (status) => {
      status['conditions'] = conditionsWith(status, condition, now);
    });
  }

  async #updateStatus(
    { metadata: { name = '', uid } }: KubeObject,
    change: (status: ReturnType<typeof getOrCreateObject>) => void,
  ): Promise<void> {
    const ref = objectRef(this.#migrationResource, undefined, name);
    const changeIfSameUid = (current: KubeObject): boolean => {
      if (current.metadata.uid !== uid) return false;
      change(getOrCreateObject(current, 'status'));
      return true;
    };
    await ignoreNotFoundOrConflict(
      this.#client.change(ref, changeIfSameUid, { subresource: 'status' }),
    );
  }
}

const running = (
  status: MetaCondition['status'],
  reason: string,
  message: string,
): MetaCondition => ({ type: 'Running', status, reason, message });

const ageOf = ({ metadata }: KubeObject): string =>
  `${metadata.creationTimestamp ?? ''} ${metadata.name ?? ''}`;

const byAge = (a: KubeObject, b: KubeObject): number => (ageOf(a) < ageOf(b) ? -1 : 1);
