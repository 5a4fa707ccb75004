// Validates that a Service's cluster IPs and IP families are consistent, and restricts how they may
// be updated. ip-families.ts checks them against the cluster's configured ranges.
import { parseLegacyIp } from '../../../apimachinery/ip.ts';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.ts';
import {
  annotated,
  eachItem,
  type ObjectValidator,
  unique,
  ifSet,
} from '../../validation/validators.ts';
import { getString, getStrings } from '../../../apimachinery/field-accessors.ts';
import { ValidationContext } from '../../validation/validation-context.ts';
import { ip, oneOf } from '../../validation/value-validators.ts';
import { checkIpFamilyPolicy } from './ip-families.ts';
import * as svc from './type-predicates.ts';

const maxClusterIps = 2;
const validators = {
  address: eachItem(
    annotated(ip, ({ value }) =>
      typeof value === 'string' && value.toLowerCase() === 'none'
        ? { hint: 'did you mean "None"?', corrections: ['None'] }
        : undefined,
    ),
  ),
  family: eachItem([oneOf('IPv4', 'IPv6'), unique]),
  policy: ifSet(oneOf('PreferDualStack', 'RequireDualStack', 'SingleStack')),
};

export const checkClusterIpFields: ObjectValidator = (spec, ctx) => {
  if (svc.isExternalName(spec)) return;
  checkPrimaryClusterIp(spec, ctx);
  ctx.check('ipFamilies', spec['ipFamilies'], validators.family);
  ctx.check('ipFamilyPolicy', spec['ipFamilyPolicy'], validators.policy);
  const addresses = [...getStrings(spec, 'clusterIPs')];
  const reject = (detail: string): void => {
    ctx.invalid('clusterIPs', addresses, detail);
  };
  if (addresses[0] === 'None') {
    if (addresses.length > 1) reject(`'None' must be the first and only value`);
    return;
  }
  ctx.check('clusterIPs', addresses, validators.address);
  if (addresses.length > maxClusterIps) reject(`may only hold up to ${maxClusterIps} values`);
  if (addresses.some((address) => parseLegacyIp(address) === undefined)) return;
  if (addresses.length > 1 && new Set(addresses.map(svc.getIpFamily)).size === 1)
    reject('may specify no more than one IP for each IP family');
  for (const [index, family] of getStrings(spec, 'ipFamilies').entries()) {
    const address = addresses[index];
    if (address === undefined) continue;
    if (['IPv4', 'IPv6'].includes(family) && svc.getIpFamily(address) !== family)
      ctx.invalid(
        `clusterIPs[${index}]`,
        address,
        `expected an ${family} value as indicated by \`ipFamilies[${index}]\``,
      );
  }
};

/** `clusterIP` must mirror `clusterIPs[0]`, for clients that predate dual-stack. */
function checkPrimaryClusterIp(spec: JsonObject, ctx: ValidationContext): void {
  const address = getString(spec, 'clusterIP');
  const addresses = [...getStrings(spec, 'clusterIPs')];
  if (address === '' && addresses.length > 0)
    ctx.invalid('clusterIPs', addresses, 'must be empty when `clusterIP` is not specified', {
      reads: ['clusterIP'],
    });
  if (address === '') return;
  if (addresses.length === 0) ctx.required('clusterIPs');
  else if (addresses[0] !== address)
    ctx.invalid('clusterIPs', addresses, 'first value must match `clusterIP`', {
      reads: ['clusterIP'],
    });
}

/**
 * Skipped if the new values are invalid in themselves or conflict with `ipFamilyPolicy`, so that
 * only those errors are reported.
 */
export const checkClusterIpUpdate: ObjectValidator<KubeObject> = (service, ctx) => {
  const spec = svc.getServiceSpec(service);
  const old = svc.getServiceSpec(ctx.old);
  if (svc.isExternalName(spec) || svc.isExternalName(old)) return;
  const scratch = new ValidationContext(undefined).inRelease(ctx.release);
  checkClusterIpFields(spec, scratch);
  checkIpFamilyPolicy(spec, old, scratch);
  if (scratch.errors.length > 0) return;
  const isHeadless = svc.isHeadless(spec);
  const wasHeadless = svc.isHeadless(old);
  const addresses = [...getStrings(spec, 'clusterIPs')];
  if (!isHeadless || !wasHeadless)
    for (const index of changedIndexes(addresses, getStrings(old, 'clusterIPs')))
      ctx.invalid(`spec.clusterIPs[${index}]`, addresses, immutableMessage);
  if (isHeadless || wasHeadless) return;
  const specified = getStrings(spec, 'ipFamilies');
  const families = specified.length === 0 ? addresses.map(svc.getIpFamily) : [...specified];
  const before = getStrings(old, 'ipFamilies');
  // If the number of families changed, kube-apiserver shows the addresses instead.
  const reportedValue = families.length === before.length ? families : addresses;
  if (changedIndexes(families, before).length > 0)
    ctx.invalid('spec.ipFamilies[0]', reportedValue, immutableMessage);
};

const immutableMessage = 'may not change once set';

/**
 * Returns the indexes that changed. If the lengths differ, only the first entry is compared,
 * because the secondary one may be added or removed.
 */
function changedIndexes(values: readonly string[], before: readonly string[]): number[] {
  const compared = values.length === before.length ? values : values.slice(0, 1);
  return [...compared.keys()].filter((index) => values[index] !== before[index]);
}
