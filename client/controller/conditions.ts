// Status conditions, as in apimachinery's meta.SetStatusCondition.
import { formatTime } from '../../apiserver/apimachinery/time.ts';
import { systemClock } from '../../runtime/time/clock.ts';
import { UsageError } from '../../runtime/options/flag-parser.ts';
import {
  aString,
  checkOptionTypes,
  formatOptionValue,
  oneOfTypes,
} from '../../runtime/options/option-validation.ts';
import type { MetaV1 } from '../../schemas/built-in-types.js';

/** The fields of a condition that {@link setCondition} takes. */
export interface ConditionUpdate {
  readonly type: string;
  readonly status: 'True' | 'False' | 'Unknown';
  /** One word in CamelCase. */
  readonly reason: string;
  /** Default: the empty string. */
  readonly message?: string | undefined;
  /** The `metadata.generation` of the object that was reconciled. */
  readonly observedGeneration?: number | undefined;
}

interface HasConditions {
  readonly metadata?: object | undefined;
  status?: { conditions?: Partial<MetaV1.Condition>[] | undefined } | undefined;
}

const statuses: readonly unknown[] = ['True', 'False', 'Unknown'];

/** A condition that was read from an object has a `lastTransitionTime`, and may be passed on. */
const fieldTypes = {
  type: aString,
  status: aString,
  reason: aString,
  message: aString,
  observedGeneration: oneOfTypes('a number', 'number'),
  lastTransitionTime: aString,
};

/**
 * Adds or updates a condition in the object's `status.conditions`, and sends no request.
 * `lastTransitionTime` changes only with the condition's status.
 *
 * @returns whether the object has changed, so that `client.change` skips a needless write.
 * @example
 *   const ready = { type: 'Ready', status: 'True', reason: 'Available' } as const;
 *   await client.change(website, (it) => setCondition(it, ready), { subresource: 'status' });
 */
export function setCondition(object: HasConditions, update: ConditionUpdate): boolean {
  const { type, status, reason, message = '', observedGeneration } = update;
  if (!statuses.includes(status))
    throw new UsageError(
      `a condition's status is 'True', 'False' or 'Unknown', not ${formatOptionValue(status)}`,
    );
  checkOptionTypes(update, fieldTypes);
  const conditions = ((object.status ??= {}).conditions ??= []);
  const old = conditions.find((condition) => condition.type === type);
  const keptTime = old?.status === status ? old.lastTransitionTime : undefined;
  const isUnchanged =
    keptTime !== undefined &&
    old?.reason === reason &&
    (old.message ?? '') === message &&
    old.observedGeneration === observedGeneration;
  if (isUnchanged) return false;
  const lastTransitionTime = keptTime ?? formatTime(systemClock.now());
  const condition = { type, status, reason, message, observedGeneration, lastTransitionTime };
  if (old === undefined) conditions.push(condition);
  else Object.assign(old, condition);
  return true;
}
