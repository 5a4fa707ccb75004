// Records a migration in the status of the migrated CRD. On success, `status.storedVersions` is
// reduced to the storage version, which allows older versions to be removed from the CRD.
import { ApiError } from '../../apiserver/apimachinery/api-error.ts';
import type { JsonObject, KubeObject } from '../../apiserver/apimachinery/kube-object.ts';
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import { findCrdCondition } from '../../apiserver/crd/crd.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import {
  getObjects,
  getBool,
  getInt,
  getString,
} from '../../apiserver/apimachinery/field-accessors.ts';
import type { ControllerContext } from '../framework/types.ts';
import { loopbackClient, ignoreNotFoundOrConflict } from '../framework/client.ts';
import type { MetaCondition } from './conditions.ts';

const managerName = 'migration-runner-controller';
const type = 'StorageMigrating';
const maxAttempts = 100;

export const markCrdMigrating = (
  context: ControllerContext,
  resource: string,
  migration: string,
): Promise<void> =>
  applyStatus(context, resource, () => ({
    condition: {
      type,
      status: 'True',
      reason: 'MigrationRunning',
      message: `Migration ${migration} is running`,
    },
  }));

/**
 * Records the end of a migration. `storedVersions` is updated only if the CRD's generation is
 * unchanged, because its storage version may otherwise have changed.
 */
export const markCrdMigrated = (
  context: ControllerContext,
  resource: string,
  hasSucceeded: boolean,
): Promise<void> =>
  applyStatus(context, resource, (crd) => {
    if (!hasSucceeded) {
      const message = 'The migration has failed';
      return { condition: { type, status: 'False', reason: 'MigrationFailed', message } };
    }
    const startGeneration = getInt(findCrdCondition(crd, type), 'observedGeneration');
    const isSameGeneration = startGeneration === crd.metadata.generation;
    const suffix = isSameGeneration
      ? 'and the stored versions have been updated'
      : 'but the stored versions have not been updated due to a generation mismatch';
    const message = `The migration has succeeded ${suffix}`;
    return {
      condition: { type, status: 'False', reason: 'MigrationSucceeded', message },
      ...(isSameGeneration ? { storedVersions: [storageVersionOf(crd)] } : {}),
    };
  });

const storageVersionOf = (crd: KubeObject): string =>
  getString(
    getObjects(crd, 'spec', 'versions').find((version) => getBool(version, 'storage')),
    'name',
  );

interface StatusUpdate {
  readonly condition: MetaCondition;
  readonly storedVersions?: readonly string[];
}

/** Applies a status update, conditional on the resourceVersion that it was computed from. */
async function applyStatus(
  { api, clock }: ControllerContext,
  resource: string,
  buildUpdate: (crd: KubeObject) => StatusUpdate,
): Promise<void> {
  const isBuiltIn = ({ plural, group, isCustom }: Resource): boolean =>
    isCustom !== true && `${plural}.${group}` === resource;
  // A CRD named like a built-in resource has its own objects, which this migration does not cover.
  if (!resource.includes('.') || api.resources.all().some(isBuiltIn)) return;
  const client = loopbackClient(api, managerName);
  const ref = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    name: resource,
  };
  for (let tries = 1; ; tries++) {
    const crd = await ignoreNotFoundOrConflict(client.get(ref));
    if (crd === undefined) return;
    const { condition, ...versions } = buildUpdate(crd);
    const { generation = 0, resourceVersion } = crd.metadata;
    const appliedCondition: JsonObject = {
      ...condition,
      observedGeneration: generation,
      lastTransitionTime: formatTime(clock.now()),
    };
    const configuration = {
      apiVersion: ref.apiVersion,
      kind: ref.kind,
      metadata: { name: resource, resourceVersion },
      status: { conditions: [appliedCondition], ...versions },
    };
    try {
      await client.subresource(ref, 'status').apply(configuration, { force: true });
      return;
    } catch (error) {
      const isConflict = error instanceof ApiError && error.code === 409;
      if (!isConflict || tries >= maxAttempts) throw error;
    }
  }
}
