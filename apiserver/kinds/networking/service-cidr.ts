// Strategy for ServiceCIDR, which provides cluster IPs from one range, or from one range per IP
// family.
import { parseCidr } from '../../apimachinery/ip.js';
import type { Json } from '../../apimachinery/kube-object.js';
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { against, againstOld, list, required, struct } from '../validation/validators.js';
import { texts } from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { canonicalCidr, cidr, itemsMax, listThat } from '../validation/value-validators.js';

/** Blocks the deletion of a ServiceCIDR while any of its addresses is allocated. */
export const serviceCidrFinalizer = 'networking.k8s.io/service-cidr-finalizer';

/** Returns 4 or 6, or undefined if the value is not a CIDR. */
export const familyOf = (range: Json): number | undefined =>
  typeof range === 'string' ? parseCidr(range)?.address.family : undefined;

const cidrs = required(
  'at least one CIDR required',
  itemsMax(2),
  list(cidr),
  listThat(
    (cidrs) => cidrs.length !== 2 || new Set(cidrs.map(familyOf)).size === 2,
    'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/96',
  ),
);

export const serviceCidr: Kind = {
  columns: withNameAndAge(
    column('CIDRs', 'Ranges that cluster IPs come from.', (item) =>
      texts(item, 'spec', 'cidrs').join(','),
    ),
  ),

  ...withStatus(),
  validate: against({ spec: struct({ cidrs }) }),
  validateCreate: against({ spec: struct({ cidrs: list(canonicalCidr) }) }),
  validateUpdate: againstOld((next, at) => {
    const after = texts(next, 'spec', 'cidrs');
    const before = texts(at.scope, 'spec', 'cidrs');
    // A range of the second IP family may be added later.
    if (after.length !== before.length && !(before.length === 1 && after.length === 2)) {
      at.invalid('spec.cidrs', [...after], 'field is immutable');
      return;
    }
    for (const [index, cidr] of before.entries())
      if (after[index] !== cidr)
        at.invalid(`spec.cidrs[${index}]`, after[index] ?? '', 'field is immutable');
  }),
};
