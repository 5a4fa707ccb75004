// Strategy for DeviceTaintRule (KEP-5055), which taints the devices that a selector matches without
// a change to their ResourceSlices.
import { getObject, getString } from '../../apimachinery/field-accessors.ts';
import type { KubeObject } from '../../apimachinery/kube-object.ts';
import { column, withNameAndAge } from '../columns/cells.ts';
import { ageOf } from '../columns/duration.ts';
import type { Kind } from '../kind.ts';
import { metaConditions } from '../validation/meta-conditions.ts';
import { clearStatus, keepStatus } from '../validation/status.ts';
import {
  createValidator,
  evenIfUnset,
  ifSet,
  createStatusValidator,
} from '../validation/validators.ts';
import { csiDriverName, dnsLabel, maxItems } from '../validation/value-validators.ts';
import { poolName } from './device-attributes.ts';
import { deviceTaint } from './resource-slice.ts';

/** Sets `timeAdded` if it is missing, or if the effect changed and the client left it as it was. */
function recordTimeAdded(rule: KubeObject, old: KubeObject | undefined, now: string): void {
  const taint = getObject(rule, 'spec', 'taint');
  if (taint === undefined) return;
  const before = getObject(old, 'spec', 'taint');
  const timeAdded = getString(taint, 'timeAdded');
  const isOutdated =
    timeAdded === getString(before, 'timeAdded') && taint['effect'] !== before?.['effect'];
  if (timeAdded === '' || isOutdated) taint['timeAdded'] = now;
}

export const deviceTaintRule: Kind = {
  hasGeneration: true,
  returnsDeletedObject: true,
  columns: withNameAndAge(
    column('Key', 'Key of the taint.', 'spec.taint.key'),
    column('Value', 'Value of the taint.', 'spec.taint.value'),
    column('Effect', 'Effect of the taint.', 'spec.taint.effect'),
    column('TimeAdded', 'Time since the taint was added.', (rule) =>
      ageOf(getString(rule, 'spec', 'taint', 'timeAdded')),
    ),
  ),

  prepareForCreate: (rule, { now }) => {
    clearStatus()(rule);
    recordTimeAdded(rule, undefined, now);
  },
  prepareForUpdate: (rule, old, { now }) => {
    keepStatus(rule, old);
    recordTimeAdded(rule, old, now);
  },
  validate: createValidator({
    spec: evenIfUnset({
      deviceSelector: {
        driver: ifSet(csiDriverName),
        pool: ifSet(poolName),
        device: ifSet(dnsLabel),
      },
      taint: evenIfUnset(deviceTaint),
    }),
  }),
  validateStatusUpdate: createStatusValidator({
    status: { conditions: [maxItems(8), metaConditions] },
  }),
};
