// The ResourceQuota plugin. Rejects writes that would exceed a quota of the namespace. The new
// usage is committed together with the object, and only if the quotas are unchanged since this
// check.
import { forbidden } from '../../../apimachinery/api-error.js';
import { compareText } from '../../../apimachinery/utf8-compare.js';
import { addQuantities, formatQuantity, type Quantity } from '../../../apimachinery/quantity.js';
import { unchanged, type Guard } from '../../../storage/preconditions.js';
import { shownName, type AdmissionPlugin, type AdmissionRequest } from '../../chain.js';
import type { Found, LookupAll } from '../../listers.js';
import { withoutQuotas } from './usage-tracker.js';
import { uncounted, type Limited } from './limited-resources.js';
import { measureOf, type Amounts, type Measure } from './evaluators.js';
import { Charged, quotaOf, resourceQuotas, type Quota } from './quota.js';
import { isWithin } from './scopes.js';

interface Judging {
  readonly lookAll: LookupAll;
  readonly limited: readonly Limited[];
}

/** `limited` lists the resources that may be consumed only under a covering quota. */
export function resourceQuota(
  lookAll: LookupAll,
  limited: readonly Limited[] = [],
): AdmissionPlugin {
  return {
    name: 'ResourceQuota',
    validate: (request) => {
      const measure = measureOf(request.resource);
      if (measure === undefined || !isChecked(request, measure)) return undefined;
      const judged = judge(request, measure, { lookAll, limited });
      if (judged instanceof Promise)
        return judged.then((guard) => {
          request.guards.push(guard);
        });
      request.guards.push(judged);
      return undefined;
    },
  };
}

/**
 * Checks the quotas and returns the precondition for the write. Conflicts on a quota are common, so
 * after one only this check is repeated, not the whole write.
 */
function judge(
  request: AdmissionRequest,
  measure: Measure,
  judging: Judging,
): Guard | Promise<Guard> {
  const decide = (found: Found): Guard => ({
    ...check(request, measure, found, judging.limited),
    renew: () => judge(request, measure, judging),
  });
  const found = judging.lookAll(resourceQuotas, request.namespace ?? '');
  return found instanceof Promise ? found.then(decide) : decide(found);
}

function isChecked(request: AdmissionRequest, { isChecked: isCheckedUpdate }: Measure): boolean {
  const { operation, subresource } = request;
  if (operation === 'CREATE') return subresource === undefined;
  return operation === 'UPDATE' && isCheckedUpdate?.(request) === true;
}

function check(
  request: AdmissionRequest,
  measure: Measure,
  { entries, unchanged: asSeen }: Found,
  limited: readonly Limited[],
): Guard {
  const { object, oldObject } = request;
  const is = object && new Charged(measure, object, beforeAll);
  const was = oldObject && new Charged(measure, oldObject, beforeAll);
  // An update that does not increase usage needs no covering quota.
  if (limited.length > 0 && is !== undefined && more(is.usage, was?.usage).size > 0) {
    const why = uncounted(request.resource, is, measure, entries.map(quotaOf), limited);
    if (why !== undefined) throw forbidden(request.resource, shownName(request), why);
  }
  for (const entry of entries) {
    const why = is && problemWith(quotaOf(entry), measure, is, was);
    if (why !== undefined) throw forbidden(request.resource, shownName(request), why);
  }
  return entries.length === 0 ? withoutQuotas(asSeen) : unchanged(asSeen);
}

/** Evaluating usage at time 0 means that no Pod is past its deletion grace period. */
const beforeAll = 0;

function problemWith(
  quota: Quota,
  measure: Measure,
  is: Charged,
  was: Charged | undefined,
): string | undefined {
  const names = [...quota.hard.keys()].filter(measure.counts);
  if (names.length === 0 || !isWithin(is.object, quota.scopes)) return undefined;
  const missing = measure.missing?.(is.object, names);
  if (missing !== undefined) return `failed quota: ${quota.name}: ${missing}`;
  const uncounted = names.filter((name) => !quota.used.has(name));
  if (uncounted.length > 0)
    return `status unknown for quota: ${quota.name}, resources: ${uncounted.sort(compareText).join(',')}`;
  const asked = more(is.usage, was?.by(quota));
  const exceeded = names
    .filter((name) => isTooMuch(quota, name, asked.get(name)))
    .sort(compareText);
  if (exceeded.length === 0) return undefined;
  const show = (amounts: Amounts): string =>
    exceeded.map((name) => `${name}=${formatQuantity(amounts.get(name) ?? none)}`).join(',');
  return `exceeded quota: ${quota.name}, requested: ${show(asked)}, used: ${show(quota.used)}, limited: ${show(quota.hard)}`;
}

const none: Quantity = { nano: 0n, format: 'DecimalSI' };

/** Returns the increases in usage from `before` to `after`. */
function more(after: Amounts, before?: Amounts): Amounts {
  const asked: Amounts = new Map();
  for (const [name, amount] of after) {
    const nano = amount.nano - (before?.get(name)?.nano ?? 0n);
    if (nano > 0n) asked.set(name, { ...amount, nano });
  }
  return asked;
}

function isTooMuch({ hard, used }: Quota, name: string, asked: Quantity | undefined): boolean {
  if (asked === undefined) return false;
  return addQuantities(used.get(name) ?? none, asked).nano > (hard.get(name) ?? none).nano;
}
