// Strategy for PriorityClass. Names that start with `system-` are reserved.
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { ageColumn, column, integerColumn, nameColumn } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import { defaults } from '../validation/defaults.ts';
import {
  createValidator,
  createUpdateValidator,
  mustBeNonEmpty,
  immutableFields,
  type ObjectValidator,
} from '../validation/validators.ts';
import { getBool, getInt, getString } from '../../apimachinery/field-accessors.ts';
import { oneOf } from '../validation/value-validators.ts';

const maxUserPriority = 1_000_000_000;
const systemClasses: Readonly<Record<string, number>> = {
  'system-cluster-critical': 2_000_000_000,
  'system-node-critical': 2_000_001_000,
};

const checkPriority: ObjectValidator = (priority, ctx) => {
  const name = getString(priority, 'metadata', 'name');
  if (name.startsWith('system-')) {
    const error = validateSystemClass(
      name,
      getInt(priority, 'value'),
      getBool(priority, 'globalDefault'),
    );
    if (error !== undefined)
      ctx.forbidden(
        'metadata.name',
        `priority class names with 'system-' prefix are reserved for system use only. error: ${error}`,
      );
  } else if (getInt(priority, 'value') > maxUserPriority)
    ctx.forbidden(
      'value',
      `maximum allowed value of a user defined priority is ${maxUserPriority}`,
    );
};

function validateSystemClass(name: string, value: number, isDefault: boolean): string | undefined {
  const expected = systemClasses[name];
  if (expected === undefined) return `${name} is not a known system priority class`;
  if (value !== expected) return `value of ${name} PriorityClass must be ${expected}`;
  return isDefault ? `globalDefault of ${name} PriorityClass must be false` : undefined;
}

const checkValueUnchanged: ObjectValidator<KubeObject> = (priority, ctx) => {
  if (getInt(priority, 'value') !== getInt(ctx.old, 'value'))
    ctx.forbidden('value', 'may not be changed in an update.');
};

export const priorityClass: Kind = {
  shortNames: ['pc'],
  hasGeneration: true,
  columns: [
    nameColumn,
    integerColumn('Value', 'The priority.', 'value'),
    column(
      'Global-Default',
      'Whether it is the default for pods without a priority class.',
      (item) => getBool(item, 'globalDefault'),
      { type: 'boolean' },
    ),
    ageColumn,
    column(
      'PreemptionPolicy',
      'Whether its pods may preempt pods of lower priority.',
      'preemptionPolicy',
    ),
  ],

  applyDefaults: defaults({ value: 0, preemptionPolicy: 'PreemptLowerPriority' }),
  validateCreate: createValidator(checkPriority, {
    preemptionPolicy: mustBeNonEmpty(oneOf('PreemptLowerPriority', 'Never')),
  }),
  validateUpdate: createUpdateValidator(checkValueUnchanged, immutableFields('preemptionPolicy')),
  hasFixedGeneration: true,
  undeletableReason: (name) =>
    Object.hasOwn(systemClasses, name)
      ? 'this is a system priority class and cannot be deleted'
      : undefined,
  checksNameOn: ['create'],
};
