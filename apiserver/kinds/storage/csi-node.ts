// Strategy for CSINode, which lists the CSI drivers installed on a node.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.ts';
import { countCell, integerColumn, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import {
  reportLevelsUp,
  createValidator,
  createUpdateValidator,
  objectValidator,
  ifSet,
  eachItem,
  mustBeNonEmpty,
  type ObjectValidator,
  unique,
  allOf,
} from '../validation/validators.ts';
import {
  getObjects,
  getString,
  getStrings,
  decodedEqual,
  withFieldsFrom,
} from '../../apimachinery/field-accessors.ts';
import {
  csiDriverName,
  notNegative,
  qualifiedName,
  stringWhere,
} from '../validation/value-validators.ts';

const driver = objectValidator(
  {
    name: [csiDriverName, unique],
    nodeID: [
      mustBeNonEmpty(),
      stringWhere((id) => Buffer.byteLength(id) <= 256, 'must be 256 characters or less'),
    ],
    allocatable: { count: ifSet(notNegative) },
    // Errors are reported on the driver entry, not on the key.
    topologyKeys: eachItem(reportLevelsUp(2, allOf(mustBeNonEmpty(), qualifiedName))),
  },
  (driver, ctx) => {
    const seen = new Set<string>();
    for (const key of getStrings(driver, 'topologyKeys')) {
      if (seen.has(key)) ctx.duplicate('', key);
      seen.add(key);
    }
  },
);

/** Drivers may be added or removed, but only `allocatable` may change in an existing entry. */
const checkDriverUpdates: ObjectValidator<KubeObject> = (node, ctx) => {
  const getDrivers = (object: JsonObject) => getObjects(object, 'spec', 'drivers');
  const before = new Map(getDrivers(ctx.old).map((driver) => [getString(driver, 'name'), driver]));
  const mutable = ctx.release.hasRule('MutableCSINodeAllocatableCount') ? ['allocatable'] : [];
  for (const driver of getDrivers(node)) {
    const oldDriver = before.get(getString(driver, 'name'));
    if (
      oldDriver !== undefined &&
      !decodedEqual(withFieldsFrom(driver, oldDriver, ...mutable), oldDriver)
    )
      ctx.invalid('spec.drivers', driver, 'field is immutable');
  }
};

export const csiNode: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(
    integerColumn('Drivers', 'Number of drivers on the node.', countCell('spec.drivers')),
  ),

  validate: createValidator({ spec: { drivers: eachItem(driver) } }),
  validateUpdate: createUpdateValidator(checkDriverUpdates),
  allowUnconditionalUpdate: false,
};
