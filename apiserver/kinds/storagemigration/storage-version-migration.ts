// Strategy for StorageVersionMigration, which asks the migration controller to rewrite all objects
// of a resource in the current storage version. As in Kubernetes 1.36, it is served only if
// enabled.
import type { Json, JsonObject } from '../../apimachinery/kube-object.js';
import { column, nameColumn } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import {
  against,
  againstOld,
  optional,
  required,
  type Rule,
  struct,
  unchanged,
} from '../validation/validators.js';
import { child, children, text } from '../validation/field-accessors.js';
import { metaConditions } from '../validation/meta-conditions.js';
import { withStatus } from '../validation/status.js';
import { dns1035Label, subdomain } from '../validation/value-validators.js';

export const isConditionTrue = (migration: JsonObject, type: string): boolean =>
  children(migration, 'status', 'conditions').some(
    (condition) => text(condition, 'type') === type && text(condition, 'status') === 'True',
  );

/** Returns the qualified resource name, such as `widgets.example.com`. */
export function migratedResource(migration: JsonObject): string {
  const resource = child(migration, 'spec', 'resource');
  const group = text(resource, 'group');
  return text(resource, 'resource') + (group === '' ? '' : `.${group}`);
}

/** The Status column shows the last condition that is true. */
const stateOf = (migration: JsonObject): string =>
  children(migration, 'status', 'conditions')
    .filter((condition) => text(condition, 'status') === 'True')
    .map((condition) => text(condition, 'type'))
    .findLast((type) => ['Running', 'Succeeded', 'Failed'].includes(type)) ?? 'Unknown';

const checkStatus: Rule<JsonObject> = (migration, at) => {
  const status = child(migration, 'status');
  const version = text(status, 'resourceVersion');
  const field = 'status.resourceVersion';
  if (version !== '' && !/^[1-9][0-9]*$/.test(version))
    at.invalid(field, version, `resource version is not well formed: ${version}`);
  at.enter('status');
  at.check('conditions', status?.['conditions'], metaConditions);
  at.leave();
  const before = text(at.scope, 'status', 'resourceVersion');
  if (before !== '' && before !== version) at.invalid(field, version, 'field is immutable');
  const conditions: Json = status?.['conditions'] ?? null;
  const refuse = (why: string): void => {
    at.invalid('status.conditions', conditions, why);
  };
  const [hasSucceeded, hasFailed] = ends.map(({ type }) => isConditionTrue(migration, type));
  if (hasSucceeded === true && hasFailed === true)
    refuse('Both success and failed conditions cannot be true at the same time');
  for (const { type, name } of ends)
    if (isConditionTrue(at.scope, type) && !isConditionTrue(migration, type))
      refuse(`${name} condition cannot be set to false once it is true`);
};

/** `name` is the spelling in error messages. */
const ends = [
  { type: 'Succeeded', name: 'Success' },
  { type: 'Failed', name: 'Failed' },
];

export const storageVersionMigration: Kind = {
  betaVersions: ['v1beta1'],
  columns: [
    nameColumn,
    column('Resource', 'Resource that is migrated.', migratedResource),
    column('Status', 'State of the migration.', stateOf),
  ],
  ...withStatus(),
  validate: against({
    spec: struct({
      resource: struct({
        resource: required('resource is required to be set', dns1035Label),
        group: optional(subdomain),
      }),
    }),
  }),
  validateUpdate: againstOld(unchanged('spec')),
  validateStatusUpdate: againstOld(checkStatus),
  allowUnconditionalUpdate: false,
};
