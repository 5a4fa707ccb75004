// Records a migration in the status of the migrated CRD. On success, `status.storedVersions` is
// reduced to the storage version, which allows older versions to be removed from the CRD.
import { ApiError } from '../../apimachinery/api-error.js';
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import type { LocalClient } from '../../apimachinery/local-client-types.js';
import { formatTime } from '../../apimachinery/time.js';
import { conditionOf } from '../../crd/crd.js';
import type { Resource } from '../../kinds/resource.js';
import { children, flag, integer, text } from '../../kinds/validation/field-accessors.js';
import type { ControllerContext } from '../framework/types.js';
import { ownClient } from '../framework/client.js';
import type { MetaCondition } from './conditions.js';

const managerName = 'migration-runner-controller';
const type = 'StorageMigrating';
const triesMax = 100;

export const markDefinition = (
  context: ControllerContext,
  resource: string,
  migration: string,
): Promise<void> =>
  apply(context, resource, () => ({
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
export const markMigrated = (
  context: ControllerContext,
  resource: string,
  hasSucceeded: boolean,
): Promise<void> =>
  apply(context, resource, (definition) => {
    if (!hasSucceeded) {
      const message = 'The migration has failed';
      return { condition: { type, status: 'False', reason: 'MigrationFailed', message } };
    }
    const began = integer(conditionOf(definition, type), 'observedGeneration');
    const isSame = began === definition.metadata.generation;
    const rest = isSame
      ? 'and the stored versions have been updated'
      : 'but the stored versions have not been updated due to a generation mismatch';
    const message = `The migration has succeeded ${rest}`;
    return {
      condition: { type, status: 'False', reason: 'MigrationSucceeded', message },
      ...(isSame ? { storedVersions: [storageVersionOf(definition)] } : {}),
    };
  });

const storageVersionOf = (definition: KubeObject): string =>
  text(
    children(definition, 'spec', 'versions').find((version) => flag(version, 'storage')),
    'name',
  );

interface Note {
  readonly condition: MetaCondition;
  readonly storedVersions?: readonly string[];
}

/** Applies a status update, conditional on the resourceVersion that it was computed from. */
async function apply(
  { rest, clock }: ControllerContext,
  resource: string,
  noteOf: (definition: KubeObject) => Note,
): Promise<void> {
  const isBuiltIn = ({ plural, group, isCustom }: Resource): boolean =>
    isCustom !== true && `${plural}.${group}` === resource;
  // A CRD named like a built-in resource has its own objects, which this migration does not cover.
  if (!resource.includes('.') || rest.catalog.all().some(isBuiltIn)) return;
  const client = ownClient(rest, managerName);
  const ref = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    name: resource,
  };
  for (let tries = 1; ; tries++) {
    const definition = await definitionAt(client, ref);
    if (definition === undefined) return;
    const { condition, ...versions } = noteOf(definition);
    const { generation = 0, resourceVersion = '' } = definition.metadata;
    const noted: JsonObject = {
      ...condition,
      observedGeneration: generation,
      lastTransitionTime: formatTime(clock.now()),
    };
    const configuration = {
      apiVersion: ref.apiVersion,
      kind: ref.kind,
      metadata: { name: resource, resourceVersion },
      status: { conditions: [noted], ...versions },
    };
    try {
      await client.subresource(ref, 'status').apply(configuration, { force: true });
      return;
    } catch (error) {
      const isLate = error instanceof ApiError && error.code === 409;
      if (!isLate || tries >= triesMax) throw error;
    }
  }
}

async function definitionAt(
  client: LocalClient,
  ref: Parameters<LocalClient['get']>[0],
): Promise<KubeObject | undefined> {
  try {
    return await client.get(ref);
  } catch (error) {
    if (error instanceof ApiError && error.code === 404) return undefined;
    throw error;
  }
}
