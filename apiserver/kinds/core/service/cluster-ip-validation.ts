// Validates that a Service's cluster IPs and IP families are consistent, and restricts how they may
// be updated. ip-families.ts checks them against the cluster's configured ranges.
import { parseIp } from '../../../apimachinery/ip.js';
import type { JsonObject, KubeObject } from '../../../apimachinery/kube-object.js';
import { list, type Rule, unique } from '../../validation/validators.js';
import { text, texts } from '../../validation/field-accessors.js';
import { Place } from '../../validation/validation-context.js';
import { ip } from '../../validation/value-validators.js';
import { checkPolicy } from './ip-families.js';
import * as shape from './type-predicates.js';

const addressesMax = 2;
const each = { address: list(ip), family: list(unique) };

export const checkAddressFields: Rule = (spec, at) => {
  checkFirst(spec, at);
  at.check('ipFamilies', spec['ipFamilies'], each.family);
  const addresses = [...texts(spec, 'clusterIPs')];
  const say = (why: string): void => {
    at.invalid('clusterIPs', addresses, why);
  };
  if (addresses[0] === 'None') {
    if (addresses.length > 1) say(`'None' must be the first and only value`);
    return;
  }
  at.check('clusterIPs', addresses, each.address);
  if (addresses.length > addressesMax) say(`may only hold up to ${addressesMax} values`);
  const areAll = addresses.every((address) => parseIp(address) !== undefined);
  if (areAll && addresses.length > 1 && new Set(addresses.map(shape.familyOf)).size === 1)
    say('may specify no more than one IP for each IP family');
  for (const [index, family] of texts(spec, 'ipFamilies').entries()) {
    const address = addresses[index];
    if (address === undefined || parseIp(address) === undefined) continue;
    if (shape.familyOf(address) !== family)
      at.invalid(
        `clusterIPs[${index}]`,
        address,
        `expected an ${family} value as indicated by \`ipFamilies[${index}]\``,
      );
  }
};

/** `clusterIP` must mirror `clusterIPs[0]`, for clients that predate dual-stack. */
function checkFirst(spec: JsonObject, at: Place): void {
  const address = text(spec, 'clusterIP');
  const addresses = [...texts(spec, 'clusterIPs')];
  if (address === '' && addresses.length > 0)
    at.invalid('clusterIPs', addresses, 'must be empty when `clusterIP` is not specified');
  if (address === '') return;
  if (addresses.length === 0) at.required('clusterIPs');
  else if (addresses[0] !== address)
    at.invalid('clusterIPs', addresses, 'first value must match `clusterIP`');
}

/**
 * Skipped if the new values are invalid in themselves or conflict with `ipFamilyPolicy`, so that
 * only those errors are reported.
 */
export const checkAddressesUpdate: Rule<KubeObject> = (service, at) => {
  const spec = shape.specOf(service);
  const old = shape.specOf(at.scope);
  if (shape.isExternalName(spec) || shape.isExternalName(old)) return;
  const place = new Place(undefined);
  checkAddressFields(spec, place);
  checkPolicy(spec, old, place);
  if (place.errors.length > 0) return;
  const isHeadless = shape.isHeadless(spec);
  const wasHeadless = shape.isHeadless(old);
  const addresses = [...texts(spec, 'clusterIPs')];
  if (!isHeadless || !wasHeadless)
    for (const index of changedAt(addresses, texts(old, 'clusterIPs')))
      at.invalid(`spec.clusterIPs[${index}]`, addresses, fixed);
  if (isHeadless || wasHeadless) return;
  const given = texts(spec, 'ipFamilies');
  const families = given.length === 0 ? addresses.map(shape.familyOf) : [...given];
  const before = texts(old, 'ipFamilies');
  // If the number of families changed, kube-apiserver shows the addresses instead.
  const shown = families.length === before.length ? families : addresses;
  if (changedAt(families, before).length > 0) at.invalid('spec.ipFamilies[0]', shown, fixed);
};

const fixed = 'may not change once set';

/**
 * Returns the indexes that changed. If the lengths differ, only the first entry is compared,
 * because the secondary one may be added or removed.
 */
function changedAt(values: readonly string[], before: readonly string[]): number[] {
  const compared = values.length === before.length ? values : values.slice(0, 1);
  return [...compared.keys()].filter((index) => values[index] !== before[index]);
}
