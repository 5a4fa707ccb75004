// Strategy for CSINode, which lists the CSI drivers installed on a node.
import type { JsonObject, KubeObject } from '../../apimachinery/kube-object.js';
import { countOf, integerColumn, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import {
  above,
  against,
  againstOld,
  facts,
  given,
  list,
  required,
  type Rule,
  unique,
} from '../validation/validators.js';
import { children, sameMeaning, text, texts } from '../validation/field-accessors.js';
import {
  csiDriverName,
  notNegative,
  qualifiedName,
  textThat,
} from '../validation/value-validators.js';

const driver = facts(
  {
    name: [csiDriverName, unique],
    nodeID: [required(), textThat((id) => id.length <= 256, 'must be 256 characters or less')],
    allocatable: { count: given(notNegative) },
    // Errors are reported on the driver entry, not on the key.
    topologyKeys: list(above(2, required(qualifiedName))),
  },
  (driver, at) => {
    const seen = new Set<string>();
    for (const key of texts(driver, 'topologyKeys')) {
      if (seen.has(key)) at.duplicate('', key);
      seen.add(key);
    }
  },
);

/** Drivers may be added or removed, but only `allocatable` may change in an existing entry. */
const checkDriversKept: Rule<KubeObject> = (node, at) => {
  const driversOf = (object: JsonObject) => children(object, 'spec', 'drivers');
  const before = new Map(driversOf(at.scope).map((driver) => [text(driver, 'name'), driver]));
  at.each('spec.drivers', driversOf(node), (driver) => {
    const was = before.get(text(driver, 'name'));
    if (was !== undefined && !sameMeaning({ ...driver, allocatable: was['allocatable'] }, was))
      at.invalid('', driver, 'field is immutable');
  });
};

export const csiNode: Kind = {
  returnsDeletedObject: true,
  columns: withNameAndAge(
    integerColumn('Drivers', 'Number of drivers on the node.', countOf('spec.drivers')),
  ),

  validate: against({ spec: { drivers: list(driver) } }),
  validateUpdate: againstOld(checkDriversKept),
  allowUnconditionalUpdate: false,
};
