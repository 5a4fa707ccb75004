// Strategy for StorageVersionMigration, which asks the migration controller to rewrite all objects
// of a resource in the current storage version. Kubernetes 1.37 serves v1 by default, and v1beta1
// is served only if it is enabled.
import type { Json, JsonObject } from '../../apimachinery/kube-object.ts';
import { column, nameColumn } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import {
  createValidator,
  createUpdateValidator,
  ifNonEmpty,
  mustBeNonEmpty,
  type ObjectValidator,
  evenIfUnset,
  immutableFields,
} from '../validation/validators.ts';
import { getObject, getObjects, getString } from '../../apimachinery/field-accessors.ts';
import { metaConditions } from '../validation/meta-conditions.ts';
import { withStatus, isConditionTrue } from '../validation/status.ts';
import { dns1035Label, subdomain } from '../validation/value-validators.ts';

/** Returns the qualified resource name, such as `widgets.example.com`. */
export function migratedResource(migration: JsonObject): string {
  const resource = getObject(migration, 'spec', 'resource');
  const group = getString(resource, 'group');
  return getString(resource, 'resource') + (group === '' ? '' : `.${group}`);
}

/** The Status column shows the last condition that is true. */
const formatState = (migration: JsonObject): string =>
  getObjects(migration, 'status', 'conditions')
    .filter((condition) => getString(condition, 'status') === 'True')
    .map((condition) => getString(condition, 'type'))
    .findLast((type) => ['Running', 'Succeeded', 'Failed'].includes(type)) ?? 'Unknown';

const checkStatus: ObjectValidator<JsonObject> = (migration, ctx) => {
  const status = getObject(migration, 'status');
  const version = getString(status, 'resourceVersion');
  const field = 'status.resourceVersion';
  if (version !== '' && !/^[1-9][0-9]*$/.test(version))
    ctx.invalid(field, version, `resource version is not well formed: ${version}`);
  ctx.enter('status');
  ctx.check('conditions', status?.['conditions'], metaConditions);
  ctx.leave();
  const before = getString(ctx.old, 'status', 'resourceVersion');
  if (before !== '' && before !== version) ctx.invalid(field, version, 'field is immutable');
  const conditions: Json = status?.['conditions'] ?? null;
  const reject = (detail: string): void => {
    ctx.invalid('status.conditions', conditions, detail);
  };
  const [hasSucceeded, hasFailed] = terminalConditions.map(({ type }) =>
    isConditionTrue(migration, type),
  );
  if (hasSucceeded === true && hasFailed === true)
    reject('Both success and failed conditions cannot be true at the same time');
  for (const { type, name } of terminalConditions)
    if (isConditionTrue(ctx.old, type) && !isConditionTrue(migration, type))
      reject(`${name} condition cannot be set to false once it is true`);
};

/** `name` is the spelling in error messages. */
const terminalConditions = [
  { type: 'Succeeded', name: 'Success' },
  { type: 'Failed', name: 'Failed' },
];

export const storageVersionMigration: Kind = {
  storedVersion: 'storagemigration.k8s.io/v1beta1',
  columns: [
    // With the format `name`, kubectl would print the kind before the name in a list of several kinds.
    { ...nameColumn, format: '' },
    column('Resource', 'Resource that is migrated.', migratedResource),
    column('Status', 'State of the migration.', formatState),
  ],
  ...withStatus(),
  validate: createValidator({
    spec: evenIfUnset({
      resource: evenIfUnset({
        resource: mustBeNonEmpty('resource is required to be set', dns1035Label),
        group: ifNonEmpty(subdomain),
      }),
    }),
  }),
  validateUpdate: createUpdateValidator(immutableFields('spec')),
  validateStatusUpdate: createUpdateValidator(checkStatus),
  allowUnconditionalUpdate: false,
};
