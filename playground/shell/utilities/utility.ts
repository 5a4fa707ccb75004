// The option parser, input readers and regular expressions that the Unix utilities share.
import { linesOf } from '../pipe.ts';
import { requireStdin, type Input, type Program, type ProgramContext } from '../program.ts';
import { ShellError } from '../syntax.ts';

/** The options and operands of one call. */
export interface Call {
  readonly has: (letter: string) => boolean;
  /** Returns the values of an option, in the order in which they were given. */
  readonly valuesOf: (letter: string) => readonly string[];
  readonly operands: readonly string[];
}

export interface Utility {
  readonly usage: string;
  /**
   * The letters of the options, as for getopt: one that is followed by a colon takes a value.
   * Without this, an argument such as `-5` is an operand.
   */
  readonly options?: string;
  readonly run: (call: Call, context: ProgramContext) => Promise<number> | number;
}

export type UtilityTable = Readonly<Record<string, Utility>>;

/** The arguments do not match the utility's usage. */
export class ArgumentError extends Error {}

export const toProgram =
  (name: string, { usage, options, run }: Utility): Program =>
  async (args, context) => {
    try {
      return await run(parseCall(args, options), context);
    } catch (error) {
      if (!(error instanceof ArgumentError)) throw error;
      context.stderr(`${name}: this shell supports only: ${`${name} ${usage}`.trim()}\n`);
      return 2;
    }
  };

function parseCall(args: readonly string[], options: string | undefined): Call {
  const given: (readonly [letter: string, value: string])[] = [];
  const operands: string[] = [];
  const rest = [...args];
  for (let word; (word = rest.shift()) !== undefined;) {
    if (options === undefined || !/^-./.test(word)) operands.push(word);
    else if (word === '--') operands.push(...rest.splice(0));
    // For head and tail, -5 is short for -n 5.
    else if (/^-\d+$/.test(word) && options.includes('n:')) given.push(['n', word.slice(1)]);
    else {
      const [letter, attached] = [word.charAt(1), word.slice(2)];
      if (!/\w/.test(letter) || !options.includes(letter)) throw new ArgumentError();
      const takesValue = options.includes(`${letter}:`);
      if (!takesValue && attached !== '') rest.unshift(`-${attached}`);
      const value = takesValue ? attached || rest.shift() : '';
      if (value === undefined) throw new ArgumentError();
      given.push([letter, value]);
    }
  }
  const valuesOf = (letter: string): string[] =>
    given.filter(([each]) => each === letter).map(([, value]) => value);
  return { has: (letter) => valuesOf(letter).length > 0, valuesOf, operands };
}

/** Returns the value of an option that counts lines or bytes, or undefined if it is not given. */
export function countOf({ valuesOf }: Call, letter: string): number | undefined {
  const text = valuesOf(letter).at(-1);
  if (text !== undefined && !/^\+?\d+$/.test(text)) throw new ArgumentError();
  return text === undefined ? undefined : Number(text);
}

export function print(stdout: ProgramContext['stdout'], text: string): number {
  stdout(text);
  return 0;
}

export const printLines = (stdout: ProgramContext['stdout'], lines: readonly string[]): number =>
  print(stdout, lines.map((line) => `${line}\n`).join(''));

export const inputOf = (paths: readonly string[], context: ProgramContext): Input =>
  paths.length === 0
    ? requireStdin(context)
    : paths.map((path) => context.files.read(path).toString());

export function linesIn(paths: readonly string[], context: ProgramContext): AsyncGenerator<string> {
  if (paths.length > 1) throw new ArgumentError();
  return linesOf(inputOf(paths, context));
}

export async function readLines(
  paths: readonly string[],
  context: ProgramContext,
): Promise<string[]> {
  const lines: string[] = [];
  for await (const line of linesIn(paths, context)) lines.push(line);
  return lines;
}

/** In a basic regular expression, `+?|(){}` are special only after a backslash. */
export function toRegExp(pattern: string, isExtended: boolean, flags: string): RegExp {
  if (pattern.includes('[[:')) throw new ShellError('use a range such as [0-9], not a class');
  const swapEscape = (token: string): string => {
    if (/^\\[+?|(){}]$/.test(token)) return token.slice(1);
    return token.length === 1 ? `\\${token}` : token;
  };
  return new RegExp(isExtended ? pattern : pattern.replace(/\\.|[+?|(){}]/g, swapEscape), flags);
}
