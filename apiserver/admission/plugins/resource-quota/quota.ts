// A parsed ResourceQuota with its hard limits, usage and scopes.
import { equalJson } from '../../../apimachinery/json/json.js';
import type { KubeObject } from '../../../apimachinery/kube-object.js';
import { child } from '../../../kinds/validation/field-accessors.js';
import { quantities } from '../../../kinds/validation/quantities.js';
import type { Quantity } from '../../../apimachinery/quantity.js';
import { readOnce } from '../../listers.js';
import type { Amounts, Measure } from './evaluators.js';
import { isWithin, scopesOf, type Scope } from './scopes.js';

export const resourceQuotas = { group: '', version: 'v1', plural: 'resourcequotas' };

export interface Quota {
  readonly name: string;
  /** status.hard: the limits that the quota controller last observed. */
  readonly hard: Amounts;
  readonly used: Amounts;
  /** The resource names in spec.hard. */
  readonly wanted: readonly string[];
  /** False until the quota controller has computed the usage for the current spec. */
  readonly isCounted: boolean;
  readonly scopes: readonly Scope[];
}

export const quotaOf = readOnce(readQuota);

function readQuota(object: KubeObject): Quota {
  const spec = child(object, 'spec');
  const status = child(object, 'status');
  const wanted = child(spec, 'hard') ?? {};
  const hard = child(status, 'hard') ?? {};
  const used = child(status, 'used') ?? {};
  const names = Object.keys(wanted);
  const isCounted = equalJson(wanted, hard) && names.every((name) => Object.hasOwn(used, name));
  return {
    name: object.metadata.name ?? '',
    hard: new Map(quantities(hard)),
    used: new Map(quantities(used)),
    wanted: names,
    isCounted,
    scopes: scopesOf(spec),
  };
}

/** An object's quota usage. It is the same for all quotas, so it is computed lazily and once. */
export class Charged {
  readonly object: KubeObject;
  readonly #measure: Measure;
  readonly #nowMs: number;
  #usage: Amounts | undefined;

  constructor(measure: Measure, object: KubeObject, nowMs: number) {
    this.object = object;
    this.#measure = measure;
    this.#nowMs = nowMs;
  }

  get usage(): Amounts {
    return (this.#usage ??= this.#measure.usage(this.object, this.#nowMs));
  }

  /**
   * Returns the usage if the object is in the quota's scopes. It may include resources that the
   * quota does not limit.
   */
  by({ scopes }: Quota): Amounts {
    return isWithin(this.object, scopes) ? this.usage : nothing;
  }
}

const nothing: Amounts = new Map<string, Quantity>();
