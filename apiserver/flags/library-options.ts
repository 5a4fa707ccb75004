// The cluster's flags as a program gives them: `--secure-port 0` is `securePort: 0`. The rows of server-flags.ts say which there
// are, what they mean and what a good value is; this file only knows how a row's name and value are written in TypeScript.
import { configOf, type Config } from './config.js';
import { didYouMean } from './parser/suggest.js';
import { shown } from '../../store/index.js';
import { UsageError, valuesOf, type Flag } from './parser/parse.js';
import { processFlags } from './process-flags.js';
import { flags } from './server-flags.js';

type Flags = typeof flags;

/** `secure-port` -> `securePort` */
type CamelCase<Name extends string> = Name extends `${infer Head}-${infer Tail}`
  ? `${Head}${Capitalize<CamelCase<Tail>>}`
  : Name;

/** Flags of the process, and those that are there for kube-apiserver's users only. */
type IsOption<Name extends keyof Flags> = Name extends keyof typeof processFlags
  ? never
  : Flags[Name]['help'] extends `accepted and not used${string}`
    ? never
    : Name;

/** Numbers, switches, lists and names as themselves; a duration as `1m30s` or in milliseconds; the rest as on the command line. */
type OptionValue<Row extends Flag<unknown>> = Row['value'] extends 'DURATION'
  ? string | number
  : ReturnType<Row['parse']> extends number | boolean | string | readonly string[]
    ? ReturnType<Row['parse']>
    : string;

export type FlagOptions = {
  readonly [Name in keyof Flags as CamelCase<IsOption<Name>>]?:
    OptionValue<Flags[Name]> | undefined;
};

/** `secure-port` -> `securePort` */
const optionOf = (flag: string): string =>
  flag.replace(/-(.)/g, (_, letter: string) => letter.toUpperCase());

export interface OptionRow extends Flag<unknown> {
  readonly flag: string;
}

/** Other than a server that is started by hand, one in a program takes any free port and leaves nothing behind. */
const ownFallbacks: Readonly<Record<string, string | undefined>> = {
  'secure-port': '0',
  'data-dir': undefined,
  'in-memory': undefined,
};

/** What startCluster takes beside: for who mistypes it. */
const noFlags = ['crds', 'objects', 'log', 'clock', 'random', 'signal'];

/** By the option's name. */
export const optionRows: ReadonlyMap<string, OptionRow> = new Map(
  Object.entries<Flag<unknown>>(flags)
    .filter(([name]) => !Object.hasOwn(processFlags, name))
    .filter(([, { help }]) => !help.startsWith('accepted and not used'))
    .map(([flag, row]) => {
      const fallback = Object.hasOwn(ownFallbacks, flag) ? ownFallbacks[flag] : row.fallback;
      return [optionOf(flag), { ...row, flag, fallback }];
    }),
);

/** A text about flags, in a program's words. `found` is told of each option that it names. */
export const inWordsOfOptions = (
  text: string,
  found: (option: string) => void = () => undefined,
): string =>
  text.replace(/--([a-z][a-z0-9-]*)/g, (written, flag: string) => {
    const option = optionOf(flag);
    if (!optionRows.has(option)) return written;
    found(option);
    return option;
  });

/** Throws UsageError. */
export function configOfOptions(options: FlagOptions): Config {
  const texts = new Map<string, string>();
  for (const { flag, fallback } of optionRows.values()) {
    if (fallback !== undefined) texts.set(flag, fallback);
  }
  const inMemory = options.dataDir === undefined && options.etcdServers === undefined;
  texts.set('in-memory', String(inMemory));
  for (const [option, value] of Object.entries(options)) {
    const row = optionRows.get(option);
    if (row === undefined) {
      const advice = didYouMean(option, [...optionRows.keys(), ...noFlags]);
      throw new UsageError(`unknown option: ${option}${advice}`, option);
    }
    if (value === undefined) continue;
    const text = textOf(value, row);
    checkForm(value, text, row);
    texts.set(row.flag, text);
  }
  if (options.inMemory === false && inMemory)
    throw new UsageError('--data-dir is needed where --in-memory is false');
  return configOf(valuesOf(flags, texts));
}

const forms: Readonly<Record<string, string>> = {
  boolean: 'true or false',
  list: 'an array of strings',
  number: 'a number',
  string: 'a string',
};

const formOf = (value: unknown): string => (Array.isArray(value) ? 'list' : typeof value);

/** Any value makes a text, and `dataDir: 5` a folder: it is to be what the row reads from that text. */
function checkForm(value: unknown, text: string, { flag, parse }: OptionRow): void {
  if (typeof value === 'string') return;
  let form: string;
  try {
    form = formOf(parse(text));
  } catch {
    return; // what is wrong with it is told with all others
  }
  const expected = forms[form] ?? 'a string';
  if (form !== formOf(value))
    throw new UsageError(`invalid value ${shown(value)} for --${flag}: expected ${expected}`);
}

function textOf(value: unknown, { value: form }: Flag<unknown>): string {
  if (Array.isArray(value)) return value.map(String).join(',');
  return typeof value === 'number' && form === 'DURATION' ? `${value}ms` : String(value);
}
