// Runs StorageVersionMigrations, which rewrite all objects of a resource in its current storage
// version. Migrations of one resource run one at a time, oldest first. Progress is kept in the
// status, so a new leader resumes it. Reasons and messages match kube-controller-manager.
import type { KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { formatTime } from '../../apimachinery/time.js';
import type { Resource } from '../../kinds/resource.js';
import { ensure } from '../../kinds/validation/field-accessors.js';
import {
  isConditionTrue,
  migratedResource,
} from '../../kinds/storagemigration/storage-version-migration.js';
import { cacheOf } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { inform, type Told } from '../../storage/informer.js';
import type { ControllerContext } from '../framework/types.js';
import { ownClient, refOf, unlessGone } from '../framework/client.js';
import { WorkQueue } from '../framework/work-queue.js';
import { conditionsWith, type MetaCondition } from './conditions.js';
import { markDefinition, markMigrated } from './crd-status.js';
import { MigrationFailure, migrateObjects, startingVersion } from './migrate-objects.js';

export const migratorName = 'storage-version-migrator-controller';

/** The maximum number of resources migrated concurrently. */
const parallelMax = 5;

export async function startStorageMigrations(context: ControllerContext): Promise<void> {
  const { rest } = context;
  const row = rest.catalog.find('storagemigration.k8s.io', 'v1beta1', 'storageversionmigrations');
  if (row === undefined) return;
  const migrations = new StorageMigrations(context, row);
  await inform({
    ...context,
    cache: () => cacheOf(rest, row),
    tell: (change) => {
      migrations.look(change);
    },
  }).synced;
}

const isRunning = (migration: KubeObject): boolean => isConditionTrue(migration, 'Running');
const isDone = (migration: KubeObject): boolean =>
  isConditionTrue(migration, 'Succeeded') || isConditionTrue(migration, 'Failed');

class StorageMigrations {
  readonly #context: ControllerContext;
  readonly #row: Resource;
  readonly #client: LocalClient;
  readonly #queue: WorkQueue<string>;
  /** The unfinished migrations by name, for each resource such as `widgets.example.com`. */
  readonly #pending = new Map<string, Map<string, StoredEntry>>();

  constructor(context: ControllerContext, row: Resource) {
    this.#context = context;
    this.#row = row;
    this.#client = ownClient(context.rest, migratorName);
    this.#queue = new WorkQueue((resource) => this.#advance(resource), context, parallelMax);
  }

  look({ path, before, after }: Told): void {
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
    await cacheOf(this.#context.rest, this.#row).ready({ type: 'fresh' });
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
    await markDefinition(this.#context, resource, name);
    const message = 'The migration is running';
    await this.#tell(migration, running('True', 'MigrationRunning', message));
  }

  async #run(resource: string, migration: KubeObject): Promise<void> {
    const { name = '' } = migration.metadata;
    try {
      const version = await startingVersion(this.#context, migration);
      if (version.isNew) {
        await this.#change(migration, (status) => {
          status['resourceVersion'] = version.text;
        });
        return;
      }
      const isWanted = (): boolean => this.#pending.get(resource)?.has(name) === true;
      await migrateObjects(this.#context, this.#client, migration, isWanted);
      if (!isWanted()) return;
    } catch (error) {
      if (!(error instanceof MigrationFailure)) throw error;
      const reason = 'StorageVersionMigrationFailed';
      await this.#tell(migration, {
        type: 'Failed',
        status: 'True',
        reason,
        message: error.message,
      });
      return;
    }
    const reason = 'StorageVersionMigrationSucceeded';
    await this.#tell(migration, { type: 'Succeeded', status: 'True', reason, message: '' });
  }

  async #finish(resource: string, migration: KubeObject): Promise<void> {
    await markMigrated(this.#context, resource, isConditionTrue(migration, 'Succeeded'));
    await this.#tell(migration, {
      ...running('False', 'MigrationCompleted', 'Migration completed'),
      observedGeneration: migration.metadata.generation,
    });
  }

  #tell(migration: KubeObject, condition: MetaCondition): Promise<void> {
    const now = formatTime(this.#context.clock.now());
    return this.#change(migration, (status) => {
      status['conditions'] = conditionsWith(status, condition, now);
    });
  }

  async #change(
    { metadata: { name = '', uid } }: KubeObject,
    change: (status: ReturnType<typeof ensure>) => void,
  ): Promise<void> {
    const ref = refOf(this.#row, undefined, name);
    const changeSame = (now: KubeObject): boolean => {
      if (now.metadata.uid !== uid) return false;
      change(ensure(now, 'status'));
      return true;
    };
    await unlessGone(this.#client.change(ref, changeSame, { subresource: 'status' }));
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
