// The few Unix utilities that the lessons and public tutorials use, with only their common options.
import { setTimeout as delay } from 'node:timers/promises';
import { systemClock } from '../../../runtime/time/clock.ts';
import { readAll } from '../pipe.ts';
import { requireStdin, type Program, type ProgramContext } from '../program.ts';
import { ShellError } from '../syntax.ts';
import { fileUtilities } from './file-utilities.ts';
import { jq } from './jq.ts';
import { lineUtilities } from './line-utilities.ts';
import {
  ArgumentError,
  inputOf,
  print,
  printLines,
  toProgram,
  type Call,
  type UtilityTable,
} from './utility.ts';

const maxSequenceLength = 999_999;

const table: UtilityTable = {
  ...fileUtilities,
  ...lineUtilities,
  base64: { usage: '[-d] [FILE]', run: base64 },
  cat: {
    usage: '[FILE...]',
    options: '',
    async run({ operands }, context) {
      for await (const text of inputOf(operands, context)) context.stdout(text);
      return 0;
    },
  },
  clear: { usage: '', run: (_call, { stdout }) => print(stdout, '\u001b[H\u001b[2J\u001b[3J') },
  date: { usage: '[+FORMAT], with %Y %m %d %H %M %S %F %T %s', run: date },
  echo: {
    usage: '[-n] [WORD...]',
    run: ({ operands }, { stdout }) =>
      print(stdout, operands[0] === '-n' ? operands.slice(1).join(' ') : `${operands.join(' ')}\n`),
  },
  false: { usage: '', run: () => 1 },
  hexdump: { usage: '-C [FILE]', options: 'C', run: hexdump },
  hostname: { usage: '', run: (_call, { stdout }) => print(stdout, 'node-1\n') },
  jq,
  printf: {
    usage: 'TEXT, with \\n for a line break',
    run({ operands: [text, extra] }, { stdout }) {
      if (text === undefined || extra !== undefined || /%|\\[^n]/.test(text))
        throw new ArgumentError();
      return print(stdout, text.replaceAll('\\n', '\n'));
    },
  },
  seq: {
    usage: '[FIRST] LAST',
    run({ operands }, { stdout }) {
      if (!/^(?:-?\d+ )?-?\d+$/.test(operands.join(' '))) throw new ArgumentError();
      const [last = 0, first = 1] = operands.map(Number).reverse();
      const length = Math.max(0, last - first + 1);
      if (length > maxSequenceLength)
        throw new ShellError(`prints at most ${maxSequenceLength} numbers`);
      return print(stdout, Array.from({ length }, (_, index) => `${first + index}\n`).join(''));
    },
  },
  sleep: {
    usage: 'SECONDS',
    async run({ operands }, { signal }) {
      if (!/^(?:\d{1,6}|\d{0,6}\.\d+)$/.test(operands.join(' '))) throw new ArgumentError();
      await delay(Number(operands[0]) * 1000, undefined, { signal });
      return 0;
    },
  },
  strings: {
    usage: '[FILE]',
    options: '',
    async run({ operands }, context) {
      const text = await readAll(inputOf(operands, context));
      return printLines(context.stdout, text.match(/[\t -~]{4,}/g) ?? []);
    },
  },
  tee: {
    usage: '[-a] FILE...',
    options: 'a',
    async run({ has, operands }, context) {
      const input = requireStdin(context);
      const writers = operands.map((path) => context.files.open(path, { appends: has('a') }));
      for await (const text of input) for (const write of [...writers, context.stdout]) write(text);
      return 0;
    },
  },
  tr: {
    usage: '-d[c] CHARACTERS',
    options: 'dc',
    async run({ has, operands: [characters, extra] }, context) {
      if (!has('d') || characters === undefined || extra !== undefined) throw new ArgumentError();
      if (characters.includes('[:')) throw new ShellError('use a range such as 0-9, not a class');
      const set = characters.replace(/[\]^]/g, '\\$&');
      const pattern = new RegExp(`[${has('c') ? '^' : ''}${set}]`, 'g');
      for await (const text of requireStdin(context)) context.stdout(text.replace(pattern, ''));
      return 0;
    },
  },
  true: { usage: '', run: () => 0 },
  wc: {
    usage: '-l|-c [FILE]',
    options: 'lc',
    async run({ has, operands }, context) {
      if (has('l') === has('c') || operands.length > 1) throw new ArgumentError();
      const text = await readAll(inputOf(operands, context));
      const count = has('l') ? text.split('\n').length - 1 : Buffer.byteLength(text);
      return print(context.stdout, `${[count, ...operands].join(' ')}\n`);
    },
  },
};

export const utilities: ReadonlyMap<string, Program> = new Map(
  Object.entries(table).map(([name, utility]) => [name, toProgram(name, utility)]),
);

/** Reads a file or the standard input. A pipe holds text, in which other bytes became U+FFFD. */
async function readBytes(path: string | undefined, context: ProgramContext): Promise<Buffer> {
  if (path !== undefined) return context.files.read(path);
  const text = await readAll(requireStdin(context));
  if (text.includes('\ufffd'))
    throw new ShellError('the input is binary, and this shell passes only text; name the file');
  return Buffer.from(text);
}

async function base64({ operands }: Call, context: ProgramContext): Promise<number> {
  const paths = operands.filter((word) => word !== '-d' && word !== '--decode');
  const [path, extra] = paths;
  if (extra !== undefined || path?.startsWith('-') === true) throw new ArgumentError();
  const input = await readBytes(path, context);
  const isEncoding = paths.length === operands.length;
  if (isEncoding)
    return print(context.stdout, input.toString('base64').replace(/.{1,76}/g, '$&\n'));
  const text = input.toString().replaceAll('\n', '');
  if (!/^[A-Za-z\d+/]*={0,2}$/.test(text) || text.length % 4 !== 0)
    throw new ShellError('invalid input');
  const decoded = Buffer.from(text, 'base64');
  if (!decoded.equals(Buffer.from(decoded.toString())))
    throw new ShellError('the result is binary, and this shell passes only text');
  return print(context.stdout, decoded.toString());
}

/** The shell's time zone is UTC, as on most servers. */
function date({ operands: [format, extra] }: Call, { stdout }: ProgramContext): number {
  const now = new Date(systemClock.now());
  if (format === undefined) return print(stdout, `${now.toUTCString()}\n`);
  if (!format.startsWith('+') || extra !== undefined) throw new ArgumentError();
  const [day = '', time = ''] = now.toISOString().split(/[T.]/);
  const [[Y, m, d], [H, M, S]] = [day.split('-'), time.split(':')];
  const s = String(Math.floor(now.getTime() / 1000));
  const fields = new Map(Object.entries({ Y, m, d, H, M, S, s, F: day, T: time }));
  const text = format.slice(1).replace(/%(.?)/g, (_all, letter: string) => {
    const value = fields.get(letter);
    if (value === undefined) throw new ArgumentError();
    return value;
  });
  return print(stdout, `${text}\n`);
}

async function hexdump({ has, operands }: Call, context: ProgramContext): Promise<number> {
  if (!has('C') || operands.length > 1) throw new ArgumentError();
  const bytes = await readBytes(operands[0], context);
  const formatOffset = (offset: number): string => offset.toString(16).padStart(8, '0');
  const formatHex = (half: Buffer): string => half.toString('hex').replace(/../g, '$& ').padEnd(24);
  const lines: string[] = [];
  for (let offset = 0; offset < bytes.length; offset += 16) {
    const row = bytes.subarray(offset, offset + 16);
    // One asterisk stands for all rows that repeat the one before.
    if (offset > 0 && row.equals(bytes.subarray(offset - 16, offset))) {
      if (lines.at(-1) !== '*') lines.push('*');
      continue;
    }
    const hex = `${formatHex(row.subarray(0, 8))} ${formatHex(row.subarray(8))}`;
    lines.push(
      `${formatOffset(offset)}  ${hex} |${row.toString('latin1').replace(/[^ -~]/g, '.')}|`,
    );
  }
  return printLines(
    context.stdout,
    bytes.length === 0 ? [] : [...lines, formatOffset(bytes.length)],
  );
}
