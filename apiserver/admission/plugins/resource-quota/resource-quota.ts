// The ResourceQuota plugin. Rejects writes that would exceed a quota of the namespace. The new
// usage is committed together with the object, and only if the quotas are unchanged since this
// check.
import { compareUtf8 } from '../../../apimachinery/utf8-compare.ts';
import {
  addQuantities,
  formatQuantity,
  type Quantity,
  zeroQuantity,
} from '../../../apimachinery/quantity.ts';
import type { WritePrecondition } from '../../../storage/preconditions.ts';
import type { AdmissionPlugin, AdmissionRequest } from '../../chain.ts';
import type { ListerSnapshot, EntryLister } from '../../listers.ts';
import { admissionForbidden } from '../../plugin-helpers.ts';
import { quotaPrecondition } from './usage-tracker.ts';
import { checkQuotaCoverage, type LimitedResource } from './limited-resources.ts';
import { getQuotaEvaluator, type UsageList, type QuotaEvaluator } from './evaluators.ts';
import { ObjectUsage, getQuota, resourceQuotas, type Quota } from './quota.ts';
import { matchesScopes } from './scopes.ts';
import { andThen, type MaybePromise } from '../../../../runtime/concurrency/maybe-promise.ts';

interface QuotaCheckDeps {
  readonly listObjects: EntryLister;
  readonly limited: readonly LimitedResource[];
}

/** `limited` lists the resources that may be consumed only under a covering quota. */
export function resourceQuota(
  listObjects: EntryLister,
  limited: readonly LimitedResource[] = [],
): AdmissionPlugin {
  return {
    name: 'ResourceQuota',
    validate: (request) => {
      const evaluator = getQuotaEvaluator(request.resource);
      if (evaluator === undefined || !isChecked(request, evaluator)) return undefined;
      return andThen(checkQuotas(request, evaluator, { listObjects, limited }), (precondition) => {
        request.preconditions.push(precondition);
      });
    },
  };
}

/**
 * Checks the quotas and returns the precondition for the write. Conflicts on a quota are common, so
 * after one only this check is repeated, not the whole write.
 */
function checkQuotas(
  request: AdmissionRequest,
  evaluator: QuotaEvaluator,
  deps: QuotaCheckDeps,
): MaybePromise<WritePrecondition> {
  return andThen(deps.listObjects(resourceQuotas, request.namespace ?? ''), (snapshot) => {
    const { entries, unchanged } = snapshot;
    const isWithoutQuotas = entries.length === 0;
    if (!isWithoutQuotas || deps.limited.length > 0)
      enforceQuotas(request, evaluator, snapshot, deps.limited);
    const renew = (): MaybePromise<WritePrecondition> => checkQuotas(request, evaluator, deps);
    return quotaPrecondition(unchanged, isWithoutQuotas, renew);
  });
}

function isChecked(
  request: AdmissionRequest,
  { isChecked: isCheckedUpdate }: QuotaEvaluator,
): boolean {
  const { operation, subresource } = request;
  if (operation === 'CREATE') return subresource === undefined;
  return operation === 'UPDATE' && isCheckedUpdate?.(request) === true;
}

function enforceQuotas(
  request: AdmissionRequest,
  evaluator: QuotaEvaluator,
  { entries }: ListerSnapshot,
  limited: readonly LimitedResource[],
): void {
  const { object, oldObject } = request;
  if (object === undefined) return;
  const newUsage = new ObjectUsage(evaluator, object, epochMs);
  const oldUsage = oldObject && new ObjectUsage(evaluator, oldObject, epochMs);
  // An update that does not increase usage needs no covering quota.
  if (limited.length > 0 && usageIncrease(newUsage.usage, oldUsage?.usage).size > 0) {
    const quotas = entries.map(getQuota);
    const message = checkQuotaCoverage(request.resource, newUsage, evaluator, quotas, limited);
    if (message !== undefined) throw admissionForbidden(request, message);
  }
  for (const entry of entries) {
    const message = checkQuota(getQuota(entry), evaluator, newUsage, oldUsage);
    if (message !== undefined) throw admissionForbidden(request, message);
  }
}

/** Evaluating usage at time 0 means that no Pod is past its deletion grace period. */
const epochMs = 0;

function checkQuota(
  quota: Quota,
  evaluator: QuotaEvaluator,
  newUsage: ObjectUsage,
  oldUsage: ObjectUsage | undefined,
): string | undefined {
  const names = [...quota.hard.keys()].filter(evaluator.tracks);
  if (names.length === 0 || !matchesScopes(newUsage.object, quota.scopes)) return undefined;
  const missing = evaluator.checkConstraints?.(newUsage.object, names);
  if (missing !== undefined) return `failed quota: ${quota.name}: ${missing}`;
  const uncounted = names.filter((name) => !quota.used.has(name));
  if (uncounted.length > 0)
    return `status unknown for quota: ${quota.name}, resources: ${uncounted.sort(compareUtf8).join(',')}`;
  const requested = usageIncrease(newUsage.usage, oldUsage?.forQuota(quota));
  const exceeded = names
    .filter((name) => exceedsHardLimit(quota, name, requested.get(name)))
    .sort(compareUtf8);
  if (exceeded.length === 0) return undefined;
  const format = (usage: UsageList): string =>
    exceeded.map((name) => `${name}=${formatQuantity(usage.get(name) ?? zeroQuantity)}`).join(',');
  return `exceeded quota: ${quota.name}, requested: ${format(requested)}, used: ${format(quota.used)}, limited: ${format(quota.hard)}`;
}

function usageIncrease(after: UsageList, before?: UsageList): UsageList {
  const requested: UsageList = new Map();
  for (const [name, quantity] of after) {
    const nano = quantity.nano - (before?.get(name)?.nano ?? 0n);
    if (nano > 0n) requested.set(name, { ...quantity, nano });
  }
  return requested;
}

function exceedsHardLimit(
  { hard, used }: Quota,
  name: string,
  requested: Quantity | undefined,
): boolean {
  if (requested === undefined) return false;
  return (
    addQuantities(used.get(name) ?? zeroQuantity, requested).nano >
    (hard.get(name) ?? zeroQuantity).nano
  );
}
