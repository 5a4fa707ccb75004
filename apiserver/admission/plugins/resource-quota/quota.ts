// Quota: a ResourceQuota as it is compared with: its limits, what of them is in use, and whom it counts.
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
  /** What it limits, as the controller has seen it last. */
  readonly hard: Amounts;
  readonly used: Amounts;
  /** What it is to limit. */
  readonly wanted: readonly string[];
  /** False: the controller has to count first what is there. */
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

/** What an object uses is the same for all quotas: it is found out once, if one of them counts the object. */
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

  /** Of this quota, at most: more may be in it than the quota limits. */
  by({ scopes }: Quota): Amounts {
    return isWithin(this.object, scopes) ? this.usage : nothing;
  }
}

const nothing: Amounts = new Map<string, Quantity>();
