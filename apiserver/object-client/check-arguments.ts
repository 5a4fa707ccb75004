// Checks the arguments that a library user passes to a client. JavaScript callers have no compiler,
// and a misspelled or misplaced option would make a call read, write or delete more than it says.
import { isRecord } from '../../runtime/options/fields.ts';
import {
  aFunction,
  aSignal,
  aString,
  findInvalidOption,
  formatOptionValue,
  oneOfTypes,
  type OptionType,
} from '../../runtime/options/option-validation.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { badRequest } from '../apimachinery/api-error.ts';
import type { KindRef, ObjectRef, Selectors } from '../apimachinery/local-client-types.ts';
import { assertKindRef, nameOf } from './target.ts';

type OptionTypes = Readonly<Record<string, OptionType>>;

const oneOf = (...values: readonly string[]): OptionType => ({
  description: values.join(', ').replace(/, (?=\w+$)/, ' or '),
  accepts: (value) => typeof value === 'string' && values.includes(value),
});

const aBoolean = oneOfTypes('true or false', 'boolean');

const aCount: OptionType = {
  description: 'an integer of at least 0',
  accepts: (value) => Number.isSafeInteger(value) && Number(value) >= 0,
};

export const aName: OptionType = {
  description: 'a string that is not empty',
  accepts: (value) => typeof value === 'string' && value !== '',
};

/** The API's own spellings, `'All'` and `['All']`, count as true. */
const aDryRun: OptionType = {
  description: aBoolean.description,
  accepts: (value) => aBoolean.accepts(value) || String(value) === 'All',
};

/** Without a value, a precondition would make the deletion unconditional. */
const preconditions: OptionType = {
  description: 'an object with a uid, a resourceVersion or both',
  accepts: (value) =>
    isRecord(value) &&
    Object.keys(value).every((name) => name === 'uid' || name === 'resourceVersion') &&
    Object.values(value).some(aName.accepts),
};

const selectors = { labelSelector: aString, fieldSelector: aString };
const call = { signal: aSignal, onWarning: aFunction };
const read = { ...call, resourceVersion: oneOfTypes('a string', 'string', 'number') };
const collectionRead = {
  ...read,
  ...selectors,
  resourceVersionMatch: oneOf('Exact', 'NotOlderThan'),
};
const write = {
  ...call,
  dryRun: aDryRun,
  fieldManager: aName,
  fieldValidation: oneOf('Strict', 'Warn', 'Ignore'),
};
const deletion = {
  ...call,
  dryRun: aDryRun,
  gracePeriodSeconds: aCount,
  propagationPolicy: oneOf('Foreground', 'Background', 'Orphan'),
  preconditions,
};

/** The options that have an effect on each method, apart from `subresource`. */
export const optionTypes = {
  get: read,
  list: { ...collectionRead, limit: aCount, continue: aString },
  watch: {
    ...collectionRead,
    timeoutSeconds: aCount,
    allowWatchBookmarks: aBoolean,
    sendInitialEvents: aBoolean,
  },
  create: write,
  update: write,
  patch: { ...write, type: oneOf('json', 'merge', 'strategic') },
  change: write,
  apply: { ...write, force: aBoolean },
  delete: deletion,
  deleteCollection: { ...deletion, ...selectors },
} satisfies Record<string, OptionTypes>;

const kindFields = { apiVersion: aString, kind: aString, namespace: aString };

/** An OwnerReference and an ObjectReference are refs too, so their other fields are allowed. */
const refFields = {
  ...kindFields,
  name: aString,
  uid: aString,
  resourceVersion: aString,
  fieldPath: aString,
  controller: aBoolean,
  blockOwnerDeletion: aBoolean,
};

/**
 * Checks the arguments that follow the required ones: at most one, which holds the options.
 *
 * @param caller Starts each message, as in `client.delete()`.
 * @throws ApiError 400, as do the other checks.
 */
export function checkOptions(caller: string, rest: readonly unknown[], types: OptionTypes): void {
  const [options = {}, ...extra] = rest;
  // An AbortSignal, a Map or a promise has no keys of its own, and would pass for empty options.
  if (!isRecord(options) || Symbol.toStringTag in options)
    throw badRequest(`${caller} expects an object of options, not ${formatOptionValue(options)}`);
  checkNoMoreArguments(caller, extra);
  checkFields(caller, options, types, 'options');
}

export function checkNoMoreArguments(caller: string, extra: readonly unknown[]): void {
  if (extra.some((argument) => argument !== undefined))
    throw badRequest(`${caller} got more arguments than it takes`);
}

/** @param otherFields What the caller accepts beside the namespace and the selectors. */
export function checkKind(caller: string, kind: KindRef, otherFields: OptionTypes = {}): void {
  assertKindRef(kind);
  checkFields(caller, kind, { ...kindFields, ...selectors, ...otherFields }, 'kind');
}

/** @param otherFields What the caller accepts beside the fields that identify the object. */
export function checkRef(
  caller: string,
  input: unknown,
  otherFields: OptionTypes = {},
): asserts input is KindRef {
  assertKindRef(input);
  const ref: ObjectRef = input;
  if (ref.metadata === undefined) checkFields(caller, ref, { ...refFields, ...otherFields }, 'ref');
  else checkObjectAsRef(caller, ref);
  if (!nameOf(ref).name) throw badRequest('resource name may not be empty');
}

/** These decide which object a call changes, and whether it does. */
const misplacedFields = ['name', 'namespace', 'dryRun', 'subresource'];

/** An object may have any other field, because a custom resource defines its own. */
function checkObjectAsRef(caller: string, ref: ObjectRef): void {
  const { metadata = {} } = ref;
  for (const field of misplacedFields) {
    const value: unknown = Reflect.get(ref, field);
    if (value === undefined || value === Reflect.get(metadata, field)) continue;
    const place = field in refFields ? 'metadata' : 'the options';
    throw badRequest(`${caller} does not take "${field}" beside metadata; put it in ${place}`);
  }
}

/** An unset variable must not widen a deletion to every object, or move it to another namespace. */
export function checkDeletionScope(kind: KindRef, options: Selectors = {}): void {
  for (const [field, value] of [...Object.entries(kind), ...Object.entries(options)]) {
    const limitsScope = field === 'namespace' || Object.hasOwn(selectors, field);
    if (limitsScope && !/\w/.test(String(value ?? '')))
      throw badRequest(
        `client.deleteCollection() got ${formatOptionValue(value)} for ${field}; give it a value, or leave it out`,
      );
  }
}

function checkFields(
  caller: string,
  fields: object,
  types: OptionTypes,
  argument: 'options' | 'kind' | 'ref',
): void {
  const unknown = Object.keys(fields).find((name) => !Object.hasOwn(types, name));
  if (unknown !== undefined) {
    const names = Object.keys(types);
    const advice = didYouMean(unknown, names) || `, which may have ${names.join(', ')}`;
    throw badRequest(`${caller} does not take "${unknown}" in its ${argument}${advice}`);
  }
  const problem = findInvalidOption(fields, types);
  if (problem !== undefined) throw badRequest(`${caller}: ${problem.message}`);
}
