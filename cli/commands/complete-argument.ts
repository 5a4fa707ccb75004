// Finds the words that can complete a command line. The scripts of completion.ts call this when
// their own lists have no match, and the playground's shell calls it for every word.
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import type { ApiClient } from '../../client/api-client.ts';
import { resourcePath, RestMapper } from '../../client/rest-mapper.ts';
import type { Flag, FlagTable } from '../../runtime/options/flag-parser.ts';
import { clientFlags } from '../client/flags.ts';
import { connect, type ClientHost } from '../client/host.ts';
import { metadataOnly, readList } from '../client/objects.ts';
import type { Command } from '../command.ts';
import { readKeys, readKeySummary } from './inspect-selection.ts';

interface CommandLine {
  /** The values of the flags, by their long names. */
  readonly flags: ReadonlyMap<string, string>;
  readonly positionals: readonly string[];
  /** The flag whose value is being typed, if any. */
  readonly openFlag: string | undefined;
}

type Lookup =
  | { readonly of: 'nothing' }
  | { readonly of: 'keys' }
  | { readonly of: 'types'; readonly suffix: string }
  | { readonly of: 'names'; readonly type: string; readonly prefix: string };

/** The shell inserts a candidate without quotes, and the name of a Role can have any character. */
const safeWord = /^[\w.,:/=@-]+$/;

/** The server sends each key with its value. */
const maxListedKeys = 1000;

const beforeCommand = {
  objectArguments: 'none',
  flags: () => Promise.resolve(clientFlags),
} as const;

type Commands = Readonly<Record<string, Command<unknown>>>;

/** A flag that takes a value completes with `=`, after which bash offers file names. */
export const flagWordsOf = (flags: FlagTable): string[] =>
  Object.entries(flags).map(([name, { value }]) => `--${name}${value === '' ? '' : '='}`);

function splitLine(commands: Commands, line: string) {
  // The shell passes the line as it was typed.
  const [, ...words] = line.replace(/["']/g, '').trimStart().split(/\s+/);
  const current = words.pop();
  // Flags such as --namespace may come before the command.
  const {
    positionals: [name],
    openFlag,
  } = parseWords(words, clientFlags);
  const command = name !== undefined && Object.hasOwn(commands, name) ? commands[name] : undefined;
  return { words, current, command, lacksCommand: name === undefined && openFlag === undefined };
}

/**
 * Returns the commands, subcommands, flags or values of a flag that match. It needs no server.
 * @param line The command line up to the cursor, including the program's name.
 */
export async function completeSyntax(commands: Commands, line: string): Promise<string[]> {
  const { words, current = '', command, lacksCommand } = splitLine(commands, line);
  const matching = (candidates: readonly string[]): string[] =>
    candidates.filter((it) => it.startsWith(current));
  if (lacksCommand && !current.startsWith('-')) return matching(Object.keys(commands));
  // A line without a command runs the server.
  const table = (await (command ?? commands['serve'])?.flags()) ?? {};
  const { positionals, openFlag } = parseWords(words, table);
  if (openFlag !== undefined) return matching(choicesOf(table[openFlag]));
  // The value may be attached to its flag, as in --output=y and -oy.
  const [attachedTo] = /^(?:--[^=]+=|-\w=?)/.exec(current) ?? [];
  if (attachedTo !== undefined) {
    const flag = table[parseWords([attachedTo.replace('=', '')], table).openFlag ?? ''];
    return matching(choicesOf(flag).map((choice) => attachedTo + choice));
  }
  if (current.startsWith('-')) return matching(flagWordsOf(table));
  return positionals.length === 1
    ? matching(Object.keys((await command?.subcommands?.()) ?? {}))
    : [];
}

/** The help of a flag with fixed values lists them, so they are the words there that it accepts. */
function choicesOf(flag: Flag<unknown> | undefined): string[] {
  const accepts = (word: string): boolean => {
    try {
      flag?.parse(word);
      return true;
    } catch {
      return false;
    }
  };
  if (flag === undefined || accepts('any-text')) return [];
  return [...new Set(flag.help.match(/\b[a-z][a-z-]*=?/g))].filter(accepts);
}

/**
 * Returns the resource types, object names or store keys that match.
 * @param line The command line up to the cursor, including the program's name.
 */
export async function completeArgument(
  commands: Commands,
  line: string,
  host: ClientHost,
  homeDirectory = '~',
): Promise<string[]> {
  const { words, current, command: named } = splitLine(commands, line);
  // Before the command, only the value of --namespace can be looked up.
  const command = named ?? beforeCommand;
  if (command.objectArguments === undefined || current === undefined) return [];
  const parsed = parseWords(words, await command.flags());
  const commandLine = { ...parsed, positionals: parsed.positionals.slice(1) };
  const lookup = chooseLookup(command, commandLine, current);
  if (lookup.of === 'nothing') return [];

  const { flags, positionals } = commandLine;
  const client = await connect(host, {
    kubeconfig: flags.get('kubeconfig')?.replace(/^~(?=\/)/, () => homeDirectory),
    context: flags.get('context'),
    as: flags.get('as'),
  });
  try {
    const candidates = await listCandidates(client, lookup, current, flags.get('namespace'));
    return candidates.filter(
      (it) => it.startsWith(current) && safeWord.test(it) && !positionals.includes(it),
    );
  } finally {
    client.close();
  }
}

/** Unlike the commands' own parser, this accepts a line that is not finished. */
function parseWords(words: readonly string[], table: FlagTable): CommandLine {
  const flags = new Map<string, string>();
  const positionals: string[] = [];
  let openFlag: string | undefined;
  for (const word of words) {
    if (openFlag !== undefined) {
      flags.set(openFlag, word);
      openFlag = undefined;
    } else if (word.startsWith('-')) {
      const [, typed, value] = /^(--[^=]*|-.)=?(.+)?$/.exec(word) ?? [];
      const match = Object.entries(table).find(
        ([name, { shorthand = '' }]) => typed === `--${name}` || typed === `-${shorthand}`,
      );
      if (match === undefined) continue;
      const [name, flag] = match;
      if (value !== undefined) flags.set(name, value);
      // The words after --history complete like the arguments of `inspect`.
      else if (flag.value !== '' && name !== 'history') openFlag = name;
    } else {
      positionals.push(word);
    }
  }
  return { flags, positionals, openFlag };
}

function chooseLookup(
  { objectArguments: form }: Pick<Command, 'objectArguments'>,
  { flags, positionals, openFlag }: CommandLine,
  current: string,
): Lookup {
  if (openFlag === 'namespace') return { of: 'names', type: 'namespaces', prefix: '' };
  if (current.startsWith('--namespace='))
    return { of: 'names', type: 'namespaces', prefix: '--namespace=' };
  if (openFlag !== undefined || current.startsWith('-') || form === 'none')
    return { of: 'nothing' };
  if (form === 'KEY') {
    // `inspect` takes one key or one object, and only an object has a namespace.
    if (positionals.length > 1 || positionals[0]?.includes('/')) return { of: 'nothing' };
    const isKey = current === '' ? !flags.has('namespace') : current.startsWith('/');
    if (isKey && positionals.length === 0) return { of: 'keys' };
  }

  const hasSubcommand = form === 'SUBCOMMAND TYPE NAME';
  if (hasSubcommand && positionals.length === 0) return { of: 'nothing' };
  const first = positionals[hasSubcommand ? 1 : 0];
  if (form === 'TYPE') return first === undefined ? { of: 'types', suffix: '' } : { of: 'nothing' };
  if (current.includes('/')) {
    const type = current.slice(0, current.indexOf('/'));
    return { of: 'names', type, prefix: `${type}/` };
  }
  if (form === 'POD') return { of: 'names', type: 'pods', prefix: '' };
  if (form === 'TYPE/NAME' || first?.includes('/')) return { of: 'types', suffix: '/' };
  return first === undefined
    ? { of: 'types', suffix: '' }
    : { of: 'names', type: first, prefix: '' };
}

async function listCandidates(
  client: ApiClient,
  lookup: Exclude<Lookup, { of: 'nothing' }>,
  current: string,
  namespace: string | undefined,
): Promise<string[]> {
  if (lookup.of === 'keys') return listKeySegments(client, current || '/');
  if (lookup.of === 'names')
    return (await listNames(client, lookup.type, namespace)).map((name) => lookup.prefix + name);
  const earlierTypes = current.slice(0, current.lastIndexOf(',') + 1);
  return (await listTypes(client)).map((type) => earlierTypes + type + lookup.suffix);
}

/** Keys complete like paths, one segment at a time. */
async function listKeySegments(client: ApiClient, prefix: string): Promise<string[]> {
  const { count, keys } = await readKeys(client, prefix, maxListedKeys);
  // From a partial list, the shell would insert text that only the first keys share.
  const paths =
    count > keys.length
      ? (await readKeySummary(client)).prefixes.map((it) => it.prefix)
      : keys.map(({ key }) => key);
  const upToNextSlash = (path: string): string =>
    path.slice(0, path.indexOf('/', prefix.length) + 1) || path;
  return [...new Set(paths.map(upToNextSlash))];
}

/** A type gets its group only if an earlier one has the same name, as `events.events.k8s.io` does. */
async function listTypes(client: ApiClient): Promise<string[]> {
  const { resources } = await new RestMapper(client).listPreferred();
  const types = new Set<string>();
  for (const { plural, groupVersion, verbs } of resources) {
    if (!verbs.includes('get')) continue;
    types.add(types.has(plural) ? `${plural}.${parseApiVersion(groupVersion).group}` : plural);
  }
  return [...types].sort();
}

async function listNames(
  client: ApiClient,
  type: string,
  namespace = client.namespace,
): Promise<string[]> {
  const resource = await new RestMapper(client).resolveName(type);
  const { items } = await readList(client, resourcePath(resource, namespace), {}, metadataOnly);
  return items.map(({ metadata }) => metadata.name);
}
