// ServiceCIDR: a range, or one of each family, that cluster IPs come from.
import { parseCidr } from '../../apimachinery/ip.js';
import type { Json } from '../../apimachinery/kube-object.js';
import { column, withNameAndAge } from '../columns/cells.js';
import type { Kind } from '../kind.js';
import { against, againstOld, list, required, struct } from '../validation/validators.js';
import { texts } from '../validation/field-accessors.js';
import { withStatus } from '../validation/status.js';
import { canonicalCidr, cidr, itemsMax, listThat } from '../validation/value-validators.js';

/** Keeps one that has addresses in use. */
export const serviceCidrFinalizer = 'networking.k8s.io/service-cidr-finalizer';

/** 4 or 6; undefined: no CIDR. */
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
    // A second family may be added later.
    if (after.length !== before.length && !(before.length === 1 && after.length === 2)) {
      at.invalid('spec.cidrs', [...after], 'field is immutable');
      return;
    }
    for (const [index, cidr] of before.entries())
      if (after[index] !== cidr)
        at.invalid(`spec.cidrs[${index}]`, after[index] ?? '', 'field is immutable');
  }),
};
