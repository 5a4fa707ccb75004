// The utilities that select, split, sort and count lines.
import { compareAscending } from '../../../runtime/collections/compare.ts';
import type { ProgramContext } from '../program.ts';
import { ShellError } from '../syntax.ts';
import {
  ArgumentError,
  countOf,
  linesIn,
  printLines,
  readLines,
  toRegExp,
  type Call,
  type UtilityTable,
} from './utility.ts';

// Every file is read as text, which is what -a asks for.
const grepOptions = 'acEioqvwe:A:B:';
const grepUsage = '[-acEioqvw] [-A COUNT] [-B COUNT] [-e] PATTERN [FILE]';

export const lineUtilities: UtilityTable = {
  awk: {
    usage: `[-F SEPARATOR] '[/PATTERN/] {print $1, "TEXT", $NF}' [FILE]`,
    options: 'F:',
    run: awk,
  },
  cut: { usage: '[-d CHARACTER] -f LIST [FILE]', options: 'd:f:', run: cut },
  egrep: {
    usage: grepUsage,
    options: grepOptions,
    run: (call, context) => grep({ ...call, has: (it) => it === 'E' || call.has(it) }, context),
  },
  grep: { usage: grepUsage, options: grepOptions, run: grep },
  head: { usage: '[-n COUNT] [FILE]', options: 'n:', run: head },
  sed: { usage: '[-Ei] [-e] s/PATTERN/TEXT/[g]|/PATTERN/d [FILE]', options: 'Eie:', run: sed },
  sort: { usage: '[-nru] [-t CHARACTER] [-k FIELD] [FILE]', options: 'nrut:k:', run: sort },
  tail: { usage: '[-n [+]COUNT] [FILE]', options: 'n:', run: tail },
  uniq: { usage: '[-c] [FILE]', options: 'c', run: uniq },
};

/** Runs the one kind of program that tutorials use: it prints some fields of each matching line. */
async function awk({ valuesOf, operands }: Call, context: ProgramContext): Promise<number> {
  const [program = '', ...paths] = operands;
  const [, counted] = /\[(\$\d+)\]\+\+/.exec(program) ?? [];
  if (counted !== undefined)
    throw new ShellError(
      `arrays are not supported; to count, type: '{print ${counted}}' | sort | uniq -c`,
    );
  const [, filter = '', list] =
    /^\s*(?:\/((?:\\.|[^\\/])+)\/)?\s*\{\s*print\b(.*?);?\s*\}\s*$/.exec(program) ?? [];
  const term = /\$(?:\d+|NF)|"[^"\\]*"|,/g;
  if (list?.replace(term, '').trim() !== '') throw new ArgumentError();
  const terms = list.match(term) ?? ['$0'];
  const pattern = toRegExp(filter, true, '');
  const separator = valuesOf('F').at(-1) ?? ' ';
  const split = (line: string): string[] => {
    if (separator === ' ') return line.match(/\S+/g) ?? [];
    return line.split(separator.length === 1 ? separator : toRegExp(separator, true, ''));
  };
  for await (const line of linesIn(paths, context)) {
    if (!pattern.test(line)) continue;
    const fields = [line, ...split(line)];
    const evaluate = (each: string): string | undefined => {
      if (each.startsWith('$')) return fields.at(each === '$NF' ? -1 : Number(each.slice(1)));
      return each === ',' ? ' ' : each.slice(1, -1);
    };
    context.stdout(`${terms.map(evaluate).join('')}\n`);
  }
  return 0;
}

async function cut({ valuesOf, operands }: Call, context: ProgramContext): Promise<number> {
  const delimiter = valuesOf('d').at(-1) ?? '\t';
  if (delimiter.length !== 1) throw new ArgumentError();
  const ranges = (valuesOf('f').at(-1) ?? '').split(',').map((text) => {
    if (!/^(?:[1-9]\d*-?\d*|-\d+)$/.test(text)) throw new ArgumentError();
    const [first = '', last = first] = text.split('-');
    return { first: Number(first), last: last === '' ? Infinity : Number(last) };
  });
  const isSelected = (_field: string, index: number): boolean =>
    ranges.some(({ first, last }) => first <= index + 1 && index + 1 <= last);
  for await (const line of linesIn(operands, context)) {
    const fields = line.split(delimiter);
    context.stdout(`${fields.length === 1 ? line : fields.filter(isSelected).join(delimiter)}\n`);
  }
  return 0;
}

async function grep(call: Call, context: ProgramContext): Promise<number> {
  const { has, valuesOf, operands } = call;
  const texts = has('e') ? valuesOf('e') : operands.slice(0, 1);
  if (texts.length === 0) throw new ArgumentError();
  const source = texts.map((text) => toRegExp(text, has('E'), '').source).join('|');
  const pattern = new RegExp(
    has('w') ? `(?<!\\w)(?:${source})(?!\\w)` : source,
    has('i') ? 'gi' : 'g',
  );
  const [before, after] = [countOf(call, 'B') ?? 0, countOf(call, 'A') ?? 0];
  let count = 0;
  /** The lines since the last printed one. One more than -B needs is kept, to notice a gap. */
  let skipped: string[] = [];
  let linesToFollow = 0;
  for await (const line of linesIn(operands.slice(has('e') ? 0 : 1), context)) {
    const matches = line.match(pattern);
    if ((matches !== null) === has('v')) {
      if (linesToFollow-- > 0) context.stdout(`${line}\n`);
      else skipped = [...skipped, line].slice(-before - 1);
      continue;
    }
    if (has('q')) return 0;
    count++;
    if (has('c')) continue;
    if (has('o')) {
      printLines(
        context.stdout,
        (matches ?? []).filter((match) => match !== ''),
      );
      continue;
    }
    const hasGap = skipped.length > before;
    if (hasGap && count > 1 && (has('A') || has('B'))) context.stdout('--\n');
    printLines(context.stdout, [...skipped.slice(hasGap ? 1 : 0), line]);
    skipped = [];
    linesToFollow = after;
  }
  if (has('c')) context.stdout(`${count}\n`);
  return count > 0 ? 0 : 1;
}

async function head(call: Call, context: ProgramContext): Promise<number> {
  let remaining = countOf(call, 'n') ?? 10;
  if (remaining === 0) return 0;
  for await (const line of linesIn(call.operands, context)) {
    context.stdout(`${line}\n`);
    if (--remaining === 0) break;
  }
  return 0;
}

async function tail(call: Call, context: ProgramContext): Promise<number> {
  const count = countOf(call, 'n') ?? 10;
  const lines = await readLines(call.operands, context);
  const isFromStart = call.valuesOf('n').at(-1)?.startsWith('+') === true;
  return printLines(
    context.stdout,
    lines.slice(Math.max(0, isFromStart ? count - 1 : lines.length - count)),
  );
}

async function sed({ has, valuesOf, operands }: Call, context: ProgramContext): Promise<number> {
  const scripts = has('e') ? valuesOf('e') : [operands[0] ?? ''];
  const paths = operands.slice(has('e') ? 0 : 1);
  const edits = scripts.map((script) => parseSedScript(script, has('E')));
  const edit = (line: string): string[] =>
    edits.reduce((lines, each) => lines.flatMap(each), [line]);
  if (has('i')) {
    if (paths[0] === undefined) throw new ArgumentError();
    const lines = await readLines(paths, context);
    return printLines(context.files.open(paths[0]), lines.flatMap(edit));
  }
  for await (const line of linesIn(paths, context)) printLines(context.stdout, edit(line));
  return 0;
}

/** Returns a function that gives the lines to print for one line of input. */
function parseSedScript(script: string, isExtended: boolean): (line: string) => string[] {
  const [, deleted] = /^\/((?:\\.|[^\\/])+)\/d$/.exec(script) ?? [];
  if (deleted !== undefined) {
    const pattern = toRegExp(deleted, isExtended, '');
    return (line) => (pattern.test(line) ? [] : [line]);
  }
  const [, , source, text, flags] =
    /^s([/|#,@:])((?:\\.|(?!\1)[^\\])+)\1((?:\\.|(?!\1)[^\\])*)\1(g?)$/.exec(script) ?? [];
  if (source === undefined || text === undefined) throw new ArgumentError();
  const pattern = toRegExp(source, isExtended, flags ?? '');
  // The replacement is translated to that of String.replace.
  const replacement = text.replace(/\\(.)|[&$]/g, (token, escaped: string | undefined) => {
    if (token === '&') return '$&';
    if (escaped === undefined || escaped === '$') return '$$';
    return /\d/.test(escaped) ? `$0${escaped}` : escaped === 'n' ? '\n' : escaped;
  });
  return (line) => [line.replace(pattern, replacement)];
}

/** Compares text as the C locale does. A key runs from its field to the end of the line. */
async function sort(call: Call, context: ProgramContext): Promise<number> {
  const { has, valuesOf, operands } = call;
  const field = countOf(call, 'k') ?? 1;
  const separator = valuesOf('t').at(-1);
  if (field === 0) throw new ArgumentError();
  // Without -t, a field includes the blanks before it.
  const keyOf = (line: string): string =>
    line
      .split(separator ?? /(?<=\S)(?=\s)/)
      .slice(field - 1)
      .join(separator ?? '');
  const numberOf = (line: string): number => Number(/^\s*-?\d*\.?\d+/.exec(keyOf(line))?.[0] ?? 0);
  const compareKeys = (one: string, other: string): number =>
    has('n') ? numberOf(one) - numberOf(other) : compareAscending(keyOf(one), keyOf(other));
  const compare = (one: string, other: string): number =>
    compareKeys(one, other) || (has('u') ? 0 : compareAscending(one, other));
  const lines = await readLines(operands, context);
  lines.sort((one, other) => (has('r') ? compare(other, one) : compare(one, other)));
  const isRepeated = (line: string, n: number): boolean =>
    has('u') && n > 0 && compareKeys(lines[n - 1] ?? '', line) === 0;
  return printLines(
    context.stdout,
    lines.filter((line, n) => !isRepeated(line, n)),
  );
}

async function uniq({ has, operands }: Call, context: ProgramContext): Promise<number> {
  const groups: { readonly line: string; count: number }[] = [];
  for await (const line of linesIn(operands, context)) {
    const last = groups.at(-1);
    if (last?.line === line) last.count++;
    else groups.push({ line, count: 1 });
  }
  return printLines(
    context.stdout,
    groups.map(({ line, count }) => (has('c') ? `${String(count).padStart(7)} ${line}` : line)),
  );
}
