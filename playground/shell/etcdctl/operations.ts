// Turns the arguments of get, put and del into operations, alone or as the lines of a transaction.
import { switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { integerIn } from '../../../cluster/flags/parser/value-parsers.ts';
import type { Flag, Parsed } from '../../../runtime/options/flag-parser.ts';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import {
  prefixEnd,
  unbounded,
  type DeleteOp,
  type KeyRange,
  type PutOp,
  type RangeOp,
  type SortTarget,
} from '../../../store/kv.ts';
import { EtcdctlError } from './errors.ts';

export const numberFlag = (value: string, help: string): Flag<number> => ({
  ...textFlag(value, help),
  parse: integerIn(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER),
});

export const prefixFlag = switchFlag('Select all keys that start with KEY.');

const rangeFlags = {
  prefix: prefixFlag,
  'from-key': switchFlag('Select KEY and all keys after it.'),
};

export const getFlags = {
  ...rangeFlags,
  rev: numberFlag('REVISION', 'Read the keys as they were at this revision.'),
  limit: numberFlag('COUNT', 'Maximum number of keys.'),
  consistency: textFlag(
    'l|s',
    "Linearizable (the default), or serializable: the member's own copy.",
  ),
  order: textFlag('ORDER', 'Sort order: ASCEND or DESCEND.'),
  'sort-by': textFlag('FIELD', 'Sort by CREATE, KEY, MODIFY, VALUE or VERSION.'),
  'keys-only': switchFlag('Print only the keys.'),
  'print-value-only': switchFlag('Print only the values.'),
  'count-only': switchFlag('Print only the number of keys. Needs -w fields or -w json.'),
};

export const putFlags = {
  'prev-kv': switchFlag('Also print the previous value.'),
  'ignore-value': switchFlag('Keep the current value.'),
  lease: textFlag('ID', 'Attach the key to this lease, so that it is deleted with it.'),
  'ignore-lease': switchFlag('Keep the current lease.'),
};

export const delFlags = { ...rangeFlags, 'prev-kv': switchFlag('Also print the deleted keys.') };

export function parseKeyRange(
  command: string,
  [key, end]: readonly string[],
  flags: Partial<Record<keyof typeof rangeFlags, boolean | undefined>>,
): KeyRange {
  const { prefix = false, 'from-key': fromKey = false } = flags;
  const reject = (message: string): EtcdctlError => new EtcdctlError('badArguments', message);
  if (key === undefined)
    throw reject(
      `${command} command needs one argument as key and an optional argument as range_end`,
    );
  if (prefix && fromKey)
    throw reject('`--prefix` and `--from-key` cannot be set at the same time, choose one');
  const start = encodeUtf8(key);
  if (!prefix && !fromKey) return { key: start, ...(end && { end: encodeUtf8(end) }) };
  if (end !== undefined)
    throw reject(
      'too many arguments, only accept one argument when `--prefix` or `--from-key` is set',
    );
  if (key === '') return { key: unbounded, end: unbounded };
  return { key: start, end: prefix ? prefixEnd(start) : unbounded };
}

const sortOrders = new Map<string, 'none' | 'ascend' | 'descend'>([
  ['', 'none'],
  ['ASCEND', 'ascend'],
  ['DESCEND', 'descend'],
]);

const sortTargets = new Map<string, SortTarget>([
  ['CREATE', 'create'],
  ['KEY', 'key'],
  ['MODIFY', 'mod'],
  ['VALUE', 'value'],
  ['VERSION', 'version'],
]);

export function parseGet({ flags, positionals }: Parsed<typeof getFlags>): RangeOp {
  const range = parseKeyRange('get', positionals, flags);
  const { order: orderText = '', 'sort-by': targetText = 'KEY' } = flags;
  const order = sortOrders.get(orderText.toUpperCase());
  const target = sortTargets.get(targetText.toUpperCase());
  const linearizable = isLinearizable(flags.consistency);
  if (order === undefined) throw new EtcdctlError('badFeature', `bad sort order ${orderText}`);
  if (target === undefined) throw new EtcdctlError('badFeature', `bad sort target ${targetText}`);
  return {
    type: 'range',
    ...range,
    revision: flags.rev ?? 0,
    limit: flags.limit ?? 0,
    keysOnly: flags['keys-only'] === true,
    countOnly: flags['count-only'] === true,
    linearizable,
    sort: { target, order },
  };
}

/** Parses the value of --consistency. */
export function isLinearizable(consistency = 'l'): boolean {
  if (consistency !== 'l' && consistency !== 's')
    throw new EtcdctlError('badFeature', `unknown consistency flag "${consistency}"`);
  return consistency === 'l';
}

/** @param errorTemplate Each command words the error differently. REASON stands for the cause. */
export function parseLeaseId(text: string, errorTemplate: string): bigint {
  const id = /^[\da-f]+$/i.test(text) ? BigInt(`0x${text}`) : undefined;
  if (id !== undefined && id < 2n ** 63n) return id;
  const problem = id === undefined ? 'invalid syntax' : 'value out of range';
  const reason = `strconv.ParseInt: parsing "${text}": ${problem}`;
  throw new EtcdctlError(
    'badArguments',
    errorTemplate.replace('REASON', () => reason),
  );
}

export function parsePut({ flags, positionals: [key, value] }: Parsed<typeof putFlags>): PutOp {
  const ignoreValue = flags['ignore-value'] === true;
  if (ignoreValue && value !== undefined)
    throw new EtcdctlError(
      'badArguments',
      "put command needs only 1 argument when 'ignore-value' is set",
    );
  if (key === undefined || (value === undefined && !ignoreValue))
    throw new EtcdctlError(
      'badArguments',
      'put command needs 1 argument and input from stdin or 2 arguments',
    );
  return {
    type: 'put',
    key: encodeUtf8(key),
    value: encodeUtf8(value ?? ''),
    lease: parseLeaseId(flags.lease ?? '0', 'bad lease ID (REASON), expecting ID in Hex'),
    prevKv: flags['prev-kv'] === true,
    ignoreValue,
    ignoreLease: flags['ignore-lease'] === true,
  };
}

export const parseDel = ({ flags, positionals }: Parsed<typeof delFlags>): DeleteOp => ({
  type: 'delete',
  ...parseKeyRange('del', positionals, flags),
  prevKv: flags['prev-kv'] === true,
});
