// Wraps the store that `startStore` returns. JavaScript callers can pass anything, and an argument
// of the wrong type must be rejected before it is written to the log and replayed at every start.
import { isUint8Array } from 'node:util/types';
import { formatOptionValue, type OptionType } from '../runtime/options/option-validation.ts';
import { isLeaseId, type KeyValueStore } from './kv.ts';

const bytes: OptionType = {
  description: "a Uint8Array, such as new TextEncoder().encode('a')",
  accepts: isUint8Array,
};
const integer: OptionType = { description: 'an integer', accepts: Number.isInteger };
const seconds: OptionType = {
  description: 'a number',
  accepts: (value) => typeof value === 'number' && !Number.isNaN(value),
};
const leaseId: OptionType = {
  description: 'a signed 64-bit bigint, such as 1n',
  accepts: isLeaseId,
};

const fieldTypes = new Map([
  ['key', bytes],
  ['end', bytes],
  ['value', bytes],
  ['number', integer],
]);

/** The returned store's methods are bound, and throw or reject with a TypeError for bad input. */
export const checkedKv = (store: KeyValueStore): KeyValueStore =>
  new Proxy(store, {
    get(target, name) {
      const member: unknown = Reflect.get(target, name, target);
      if (typeof member !== 'function') return member;
      return (...args: readonly unknown[]): unknown => {
        const error = checkArguments(name, args);
        if (error === undefined) return Reflect.apply(member, target, args);
        if (name === 'watch') throw error;
        return Promise.reject(error);
      };
    },
  });

function checkArguments(
  method: string | symbol,
  [first, second = 0n]: readonly unknown[],
): TypeError | undefined {
  if (method === 'compact') return check('revision', first, integer);
  if (method !== 'grantLease') return checkFields(first);
  return check('ttlSeconds', first, seconds) ?? check('id', second, leaseId);
}

/** Checks a query, or a transaction with its comparisons and operations. */
function checkFields(request: unknown): TypeError | undefined {
  if (typeof request !== 'object' || request === null || ArrayBuffer.isView(request))
    return undefined;
  const comparesValue = 'result' in request && 'target' in request && request.target === 'value';
  if (comparesValue && Reflect.get(request, 'value') === undefined)
    return check('value', undefined, bytes);
  for (const [name, value] of Object.entries(request)) {
    if (value === undefined) continue;
    const type = fieldTypes.get(name);
    const error = type ? check(name, value, type) : checkFields(value);
    if (error !== undefined) return error;
  }
  return undefined;
}

function check(
  name: string,
  value: unknown,
  { description, accepts }: OptionType,
): TypeError | undefined {
  if (accepts(value)) return undefined;
  return new TypeError(
    `invalid value ${formatOptionValue(value)} for ${name}: expected ${description}`,
  );
}
