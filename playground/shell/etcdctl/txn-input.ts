// Reads a transaction in etcdctl's notation. It has three blocks, and an empty line ends each:
//
//   value("stock") = "1"
//
//   put stock 0
//
//   get stock
//
import { parseArguments } from '../../../runtime/options/flag-parser.ts';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { Compare, CompareResult, Op, Txn } from '../../../store/kv.ts';
import { EtcdctlError } from './errors.ts';
import { delFlags, getFlags, parseDel, parseGet, parsePut, putFlags } from './operations.ts';

/** @param prompt Receives the heading of each block before it is read. */
export async function readTxn(
  lines: AsyncIterator<string>,
  prompt: (heading: string) => void,
): Promise<Txn> {
  const readBlock = async <Item>(heading: string, parse: (line: string) => Item) => {
    prompt(heading);
    const items: Item[] = [];
    for (;;) {
      const next = await lines.next();
      if (next.done === true)
        throw new EtcdctlError(
          'invalidInput',
          'EOF; end each of the three blocks with an empty line',
        );
      if (next.value.trim() === '') return items;
      items.push(parse(next.value.trim()));
    }
  };
  return {
    compare: await readBlock('compares:', parseCompare),
    success: await readBlock('success requests (get, put, del):', parseOp),
    failure: await readBlock('failure requests (get, put, del):', parseOp),
  };
}

const quoted = String.raw`"(?:\\.|[^"\\])*"`;
const comparePattern = new RegExp(String.raw`^(\w+)\((${quoted})\) +(=|!=|<|>) +(${quoted})$`);
const wordPattern = new RegExp(String.raw`${quoted}|'[^']*'|\S+`, 'g');

const results: Readonly<Record<string, CompareResult>> = {
  '=': 'equal',
  '!=': 'not-equal',
  '<': 'less',
  '>': 'greater',
};

const targets = new Map<string, 'create' | 'mod' | 'version' | 'value'>([
  ['c', 'create'],
  ['create', 'create'],
  ['m', 'mod'],
  ['mod', 'mod'],
  ['ver', 'version'],
  ['version', 'version'],
  ['val', 'value'],
  ['value', 'value'],
]);

function parseCompare(line: string): Compare {
  const [, name = '', key = '', operator = '', operand = ''] = comparePattern.exec(line) ?? [];
  const [target, result] = [targets.get(name), results[operator]];
  if (target === undefined || result === undefined)
    throw new EtcdctlError(
      'invalidInput',
      `malformed comparison: ${line}; write it like value("key") = "text" or mod("key") > "0"`,
    );
  const subject = { key: encodeUtf8(unquote(key)), result };
  if (target === 'value') return { ...subject, target, value: encodeUtf8(unquote(operand)) };
  if (!/^"-?\d{1,15}"$/.test(operand))
    throw new EtcdctlError('invalidInput', `invalid txn compare request: ${line}`);
  return { ...subject, target, number: Number(unquote(operand)) };
}

export const splitWords = (line: string): string[] => (line.match(wordPattern) ?? []).map(unquote);

function parseOp(line: string): Op {
  const [command, ...args] = splitWords(line);
  if (args.length === 0)
    throw new EtcdctlError('invalidInput', `invalid txn compare request: ${line}`);
  if (command === 'get') return parseGet(parseArguments(getFlags, args));
  if (command === 'put') return parsePut(parseArguments(putFlags, args));
  if (command === 'del') return parseDel(parseArguments(delFlags, args));
  throw new EtcdctlError('invalidInput', `invalid txn request: ${line}`);
}

function unquote(word: string): string {
  if (/^'.*'$/.test(word)) return word.slice(1, -1);
  if (!word.startsWith('"')) return word;
  try {
    return String(JSON.parse(word));
  } catch {
    throw new EtcdctlError('invalidInput', `invalid quoted string: ${word}`);
  }
}
