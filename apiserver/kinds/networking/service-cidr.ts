// Strategy for ServiceCIDR, which provides cluster IPs from one range, or from one range per IP
// family.
import { parseLegacyCidr } from '../../apimachinery/ip.ts';
import type { Json } from '../../apimachinery/kube-object.ts';
import { column, withNameAndAge } from '../columns/cells.ts';
import type { Kind } from '../kind.ts';
import {
  createValidator,
  createUpdateValidator,
  eachItem,
  mustBeNonEmpty,
  evenIfUnset,
} from '../validation/validators.ts';
import { getStrings, listOrNull } from '../../apimachinery/field-accessors.ts';
import { withStatus } from '../validation/status.ts';
import { canonicalCidr, maxItems, listWhere, strictCidr } from '../validation/value-validators.ts';

/** Blocks the deletion of a ServiceCIDR while any of its addresses is allocated. */
export const serviceCidrFinalizer = 'networking.k8s.io/service-cidr-finalizer';

/** Returns 4 or 6, or undefined if the value is not a CIDR. */
export const cidrFamily = (range: Json): number | undefined =>
  typeof range === 'string' ? parseLegacyCidr(range)?.address.family : undefined;

const cidrs = mustBeNonEmpty(
  'at least one CIDR required',
  maxItems(2),
  eachItem(strictCidr),
  listWhere(
    (cidrs) => cidrs.length !== 2 || new Set(cidrs.map(cidrFamily)).size === 2,
    'may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/64',
  ),
);

export const serviceCidr: Kind = {
  columns: withNameAndAge(
    column('CIDRs', 'Ranges that cluster IPs come from.', (item) =>
      getStrings(item, 'spec', 'cidrs').join(','),
    ),
  ),

  ...withStatus(),

  validateCreate: createValidator({
    spec: evenIfUnset({ cidrs: [cidrs, eachItem(canonicalCidr)] }),
  }),
  validateUpdate: createUpdateValidator((next, ctx) => {
    const after = getStrings(next, 'spec', 'cidrs');
    const before = getStrings(ctx.old, 'spec', 'cidrs');
    // A range of the second IP family may be added later.
    if (after.length !== before.length && !(before.length === 1 && after.length === 2)) {
      ctx.invalid('spec.cidrs', listOrNull(after), 'field is immutable');
      return;
    }
    if (after.length > before.length) ctx.check('spec.cidrs', [...after], cidrs);
    for (const [index, cidr] of before.entries())
      if (after[index] !== cidr)
        ctx.invalid(`spec.cidrs[${index}]`, after[index] ?? '', 'field is immutable');
  }),
  checksNameOn: ['create'],
};
