// A parsed ResourceQuota with its hard limits, usage and scopes.
import { equalJson } from '../../../apimachinery/json/json.ts';
import type { KubeObject } from '../../../apimachinery/kube-object.ts';
import { getObject } from '../../../apimachinery/field-accessors.ts';
import { quantityEntries } from '../../../kinds/validation/quantities.ts';
import type { Quantity } from '../../../apimachinery/quantity.ts';
import { memoizeByEntry } from '../../listers.ts';
import type { UsageList, QuotaEvaluator } from './evaluators.ts';
import { matchesScopes, parseQuotaScopes, type QuotaScope } from './scopes.ts';

export const resourceQuotas = { group: '', version: 'v1', plural: 'resourcequotas' };

export interface Quota {
  readonly name: string;
  /** status.hard: the limits that the quota controller last observed. */
  readonly hard: UsageList;
  readonly used: UsageList;
  /** The resource names in spec.hard. */
  readonly specNames: readonly string[];
  /** False until the quota controller has copied the current limits to the status. */
  readonly isObserved: boolean;
  readonly scopes: readonly QuotaScope[];
}

export const getQuota = memoizeByEntry(readQuota);

export function readQuota(object: KubeObject): Quota {
  const spec = getObject(object, 'spec');
  const status = getObject(object, 'status');
  const specHard = getObject(spec, 'hard') ?? {};
  const hard = getObject(status, 'hard') ?? {};
  const used = getObject(status, 'used') ?? {};
  return {
    name: object.metadata.name ?? '',
    hard: new Map(quantityEntries(hard)),
    used: new Map(quantityEntries(used)),
    specNames: Object.keys(specHard),
    isObserved: equalJson(specHard, hard),
    scopes: parseQuotaScopes(spec),
  };
}

/** An object's quota usage. It is the same for all quotas, so it is computed lazily and once. */
export class ObjectUsage {
  readonly object: KubeObject;
  readonly #evaluator: QuotaEvaluator;
  readonly #nowMs: number;
  #usage: UsageList | undefined;

  constructor(evaluator: QuotaEvaluator, object: KubeObject, nowMs: number) {
    this.object = object;
    this.#evaluator = evaluator;
    this.#nowMs = nowMs;
  }

  get usage(): UsageList {
    return (this.#usage ??= this.#evaluator.usage(this.object, this.#nowMs));
  }

  /**
   * Returns the usage if the object is in the quota's scopes. It may include resources that the
   * quota does not limit.
   */
  forQuota({ scopes }: Quota): UsageList {
    return matchesScopes(this.object, scopes) ? this.usage : noUsage;
  }
}

const noUsage: UsageList = new Map<string, Quantity>();
