// The work of one migration: an empty apply to each object that is older than the migration. It changes nothing, and the API server
// writes what lies in another version than the one that is stored now. An object that was written since has a newer
// resourceVersion: so a migration that was interrupted goes on with those that are left.
import { ApiError } from '../../apimachinery/api-error.js';
import { apiVersionOf, type KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { parseTime } from '../../apimachinery/time.js';
import type { Resource, Verb } from '../../kinds/resource.js';
import { child, text } from '../../kinds/validation/field-accessors.js';
import { cacheOf, type RestDeps } from '../../rest/rest-deps.js';
import type { StoredEntry } from '../../storage/cache/entry.js';
import { laterTurn } from '../../../runtime/scheduler/yield.js';
import { inParallel } from '../../../runtime/scheduler/work-budget.js';
import type { ControllerContext } from '../framework/types.js';

/** It will not go better the next time: the migration has failed. */
export class MigrationFailure extends Error {}

/** They are answered in one turn when they share an entry of the log. Nobody waits for a migration. */
const objectsAtATime = 8;
const verbsNeeded: readonly Verb[] = ['update', 'patch', 'list'];
/** So long after it was asked for, a migration waits for its resource to appear. */
const patienceMs = 60_000;

export interface StartingVersion {
  readonly text: string;
  /** Not yet in the migration's status. */
  readonly isNew: boolean;
}

/** Objects up to this resourceVersion are migrated. */
export async function startingVersion(
  { rest, clock }: ControllerContext,
  migration: KubeObject,
): Promise<StartingVersion> {
  const known = text(migration, 'status', 'resourceVersion');
  if (known !== '') return { text: known, isNew: false };
  const row = rowOf(rest, migration);
  if (row === undefined) {
    const sinceMs = clock.now() - (parseTime(migration.metadata.creationTimestamp ?? '') ?? 0);
    if (sinceMs < patienceMs) throw new Error('the resource of a storage migration is not served');
    throw new MigrationFailure('resource does not exist in discovery');
  }
  if (verbsNeeded.some((verb) => !row.verbs.includes(verb))) {
    const name = `${row.group}/${row.version}, Resource=${row.plural}`;
    const needed = verbsNeeded.join(' ');
    throw new MigrationFailure(
      `resource ${JSON.stringify(name)} does not support discovery operations: [${needed}]`,
    );
  }
  const cache = cacheOf(rest, row);
  await cache.ready({ type: 'fresh' });
  return { text: String(cache.revision), isNew: true };
}

/** Throws MigrationFailure; any other error passes, and the next try goes on. */
export async function migrateObjects(
  { rest, signal }: ControllerContext,
  client: LocalClient,
  migration: KubeObject,
  isWanted: () => boolean,
): Promise<void> {
  const row = rowOf(rest, migration);
  if (row === undefined)
    throw new MigrationFailure(unhandled('the resource is not served any more'));
  const upTo = Number(text(migration, 'status', 'resourceVersion'));
  const cache = cacheOf(rest, row);
  await cache.ready({ type: 'at-least', revision: upTo });
  const older = cache.all().filter(({ revision }) => revision <= upTo);
  const move = async (entry: StoredEntry): Promise<void> => {
    if (signal.aborted || !isWanted()) return;
    // Others are served in between, however small the objects are.
    await laterTurn();
    await rewrite(client, row, entry);
  };
  await inParallel(older, move, objectsAtATime);
  signal.throwIfAborted();
}

/** The version that is stored, if that is served: what is of it already is not converted there and back. */
function rowOf({ catalog }: RestDeps, migration: KubeObject): Resource | undefined {
  const resource = child(migration, 'spec', 'resource');
  const [group, plural] = [text(resource, 'group'), text(resource, 'resource')];
  const all = catalog.all().filter((row) => row.group === group && row.plural === plural);
  // A definition may add versions to a group that is built in, and call its objects as others there are called.
  const builtIn = all.filter((row) => row.isCustom !== true);
  const rows = builtIn.length > 0 ? builtIn : all;
  return rows.find((row) => apiVersionOf(group, row.version) === row.storage.apiVersion) ?? rows[0];
}

const unhandled = (why: string): string => `migration encountered unhandled error: ${why}`;

/** Its uid and resourceVersion keep it from being made anew, and from being written twice. */
async function rewrite(client: LocalClient, row: Resource, entry: StoredEntry): Promise<void> {
  const { name, namespace, revision } = entry;
  const { uid } = entry.metadata;
  const apiVersion = apiVersionOf(row.group, row.version);
  const metadata = { name, namespace, uid, resourceVersion: String(revision) };
  try {
    await client.apply({ apiVersion, kind: row.kind, metadata });
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    // It was changed, deleted or replaced since, and so needs nothing any more.
    if (error.reason === 'Conflict') return;
    if (passing.has(error.reason)) throw error;
    throw new MigrationFailure(unhandled(error.message), { cause: error });
  }
}

const passing: ReadonlySet<string> = new Set([
  'InternalError',
  'ServerTimeout',
  'ServiceUnavailable',
  'Timeout',
  'TooManyRequests',
]);
