// The few Unix utilities that the lessons use, each with only its common options.
import { setTimeout as delay } from 'node:timers/promises';
import { linesOf, readAll } from './pipe.js';
import { requireStdin, type Input, type Program, type ProgramContext } from './program.js';
import { ShellError } from './syntax.js';

/** The options and operands of one call. */
interface Call {
  readonly has: (letter: string) => boolean;
  readonly operands: readonly string[];
}

interface Utility {
  readonly usage: string;
  /** The letters of the options. Without this, an argument such as `-5` is an operand. */
  readonly options?: string;
  readonly run: (call: Call, context: ProgramContext) => Promise<number> | number;
}

/** The arguments do not match the utility's usage. */
class ArgumentError extends Error {}

const maxSequenceLength = 999_999;

const table: Readonly<Record<string, Utility>> = {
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
  echo: {
    usage: '[-n] [WORD...]',
    run: ({ operands }, { stdout }) =>
      print(stdout, operands[0] === '-n' ? operands.slice(1).join(' ') : `${operands.join(' ')}\n`),
  },
  false: { usage: '', run: () => 1 },
  // Every file is read as text, which is what -a asks for.
  grep: { usage: '[-acEioqv] PATTERN [FILE]', options: 'acEioqv', run: grep },
  head: { usage: '[-n COUNT] [FILE]', run: head },
  ls: {
    usage: '',
    options: '',
    run({ operands }, { files, stdout }) {
      if (operands.length > 0) throw new ArgumentError();
      return print(stdout, files.names.map((name) => `${name}\n`).join(''));
    },
  },
  printf: {
    usage: 'TEXT, with \\n for a line break',
    run({ operands: [text, extra] }, { stdout }) {
      if (text === undefined || extra !== undefined || /%|\\[^n]/.test(text))
        throw new ArgumentError();
      return print(stdout, text.replaceAll('\\n', '\n'));
    },
  },
  rm: {
    usage: '[-f] FILE...',
    options: 'f',
    run({ has, operands }, { files }) {
      if (operands.length === 0) throw new ArgumentError();
      const missing = operands.find((path) => !files.has(path));
      for (const path of operands) files.remove(path);
      if (missing !== undefined && !has('f')) throw new ShellError(`${missing} does not exist`);
      return 0;
    },
  },
  sed: { usage: '[-E] s/PATTERN/TEXT/[g] [FILE]', options: 'E', run: sed },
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

function toProgram(name: string, { usage, options, run }: Utility): Program {
  return async (args, context) => {
    const isOption = (word: string): boolean => options !== undefined && /^-./.test(word);
    const letters = args.filter(isOption).flatMap((word) => word.slice(1).split(''));
    const operands = args.filter((word) => !isOption(word));
    try {
      if (letters.some((letter) => options?.includes(letter) !== true)) throw new ArgumentError();
      return await run({ has: (letter) => letters.includes(letter), operands }, context);
    } catch (error) {
      if (!(error instanceof ArgumentError)) throw error;
      context.stderr(`${name}: this shell supports only: ${`${name} ${usage}`.trim()}\n`);
      return 2;
    }
  };
}

function print(stdout: ProgramContext['stdout'], text: string): number {
  stdout(text);
  return 0;
}

const inputOf = (paths: readonly string[], context: ProgramContext): Input =>
  paths.length === 0
    ? requireStdin(context)
    : paths.map((path) => context.files.read(path).toString());

function linesIn(paths: readonly string[], context: ProgramContext): AsyncGenerator<string> {
  if (paths.length > 1) throw new ArgumentError();
  return linesOf(inputOf(paths, context));
}

/** In a basic regular expression, `+?|(){}` are special only after a backslash. */
function toRegExp(pattern: string, isExtended: boolean, flags: string): RegExp {
  if (pattern.includes('[[:')) throw new ShellError('use a range such as [0-9], not a class');
  const swapEscape = (token: string): string => {
    if (/^\\[+?|(){}]$/.test(token)) return token.slice(1);
    return token.length === 1 ? `\\${token}` : token;
  };
  return new RegExp(isExtended ? pattern : pattern.replace(/\\.|[+?|(){}]/g, swapEscape), flags);
}

async function base64({ operands }: Call, context: ProgramContext): Promise<number> {
  const paths = operands.filter((word) => word !== '-d' && word !== '--decode');
  const [path, extra] = paths;
  if (extra !== undefined || path?.startsWith('-') === true) throw new ArgumentError();
  const input =
    path === undefined
      ? Buffer.from(await readAll(requireStdin(context)))
      : context.files.read(path);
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

async function grep({ has, operands }: Call, context: ProgramContext): Promise<number> {
  const [text, ...paths] = operands;
  if (text === undefined) throw new ArgumentError();
  const pattern = toRegExp(text, has('E'), has('i') ? 'gi' : 'g');
  let count = 0;
  for await (const line of linesIn(paths, context)) {
    const matches = line.match(pattern);
    if ((matches !== null) === has('v')) continue;
    if (has('q')) return 0;
    count++;
    if (has('c')) continue;
    const parts = has('o') ? (matches ?? []).filter((match) => match !== '') : [line];
    for (const part of parts) context.stdout(`${part}\n`);
  }
  if (has('c')) context.stdout(`${count}\n`);
  return count > 0 ? 0 : 1;
}

async function head({ operands }: Call, context: ProgramContext): Promise<number> {
  const words = operands[0] === '-n' ? [`-n${operands[1] ?? ''}`, ...operands.slice(2)] : operands;
  const count = /^-n?(\d+)$/.exec(words[0] ?? '')?.[1];
  const paths = count === undefined ? words : words.slice(1);
  if (paths.some((path) => path.startsWith('-'))) throw new ArgumentError();
  let remaining = Number(count ?? 10);
  if (remaining === 0) return 0;
  for await (const line of linesIn(paths, context)) {
    context.stdout(`${line}\n`);
    if (--remaining === 0) break;
  }
  return 0;
}

async function sed({ has, operands }: Call, context: ProgramContext): Promise<number> {
  const [script = '', ...paths] = operands;
  const [, , source, text, flags] =
    /^s([/|#,])((?:\\.|(?!\1)[^\\])+)\1((?:\\.|(?!\1)[^\\])*)\1(g?)$/.exec(script) ?? [];
  if (source === undefined || text === undefined) throw new ArgumentError();
  const pattern = toRegExp(source, has('E'), flags ?? '');
  // The replacement is translated to that of String.replace.
  const replacement = text.replace(/\\(.)|[&$]/g, (token, escaped: string | undefined) => {
    if (token === '&') return '$&';
    if (escaped === undefined || escaped === '$') return '$$';
    return /\d/.test(escaped) ? `$0${escaped}` : escaped === 'n' ? '\n' : escaped;
  });
  for await (const line of linesIn(paths, context))
    context.stdout(`${line.replace(pattern, replacement)}\n`);
  return 0;
}
