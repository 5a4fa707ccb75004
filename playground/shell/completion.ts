// Completes the last word of a command line, when the user presses Tab.
import type { Files } from './files.ts';

export interface CompletionDeps {
  readonly programNames: readonly string[];
  readonly files: Files;
  /** Each takes the words of one command, from the program's name to the word being typed. */
  readonly completeClient: (words: readonly string[]) => Promise<readonly string[]>;
  readonly completeEtcdctl: (words: readonly string[]) => Promise<readonly string[]>;
}

/** A candidate is inserted without quotes, and a key or a file name can have any character. */
const safeWord = /^[\w.,:/=@~+-]+$/;

/** Returns the words of the line's last command. The last word is empty after a space. */
function lastCommandOf(line: string): string[] {
  const words = (line.split(/[|;&(`]/).at(-1) ?? '').trimStart().split(/\s+/);
  const start = words.findIndex((word) => !/^(?:\w+=.*|sudo|do)$/.test(word));
  return words.slice(start);
}

export async function completeLine(line: string, deps: CompletionDeps): Promise<string[]> {
  const words = lastCommandOf(line);
  const current = words.at(-1) ?? '';
  const matching = (candidates: readonly string[]): string[] =>
    [...new Set(candidates)].filter((it) => it.startsWith(current) && safeWord.test(it)).sort();
  if (words.length === 1) return matching(deps.programNames);
  const isRedirection = /^\d?[<>]+$/.test(words.at(-2) ?? '');
  const own = isRedirection ? [] : matching(await completeArguments(words, deps).catch(() => []));
  return own.length > 0 ? own : matching(completePath(current, deps.files));
}

function completeArguments(
  words: readonly string[],
  deps: CompletionDeps,
): Promise<readonly string[]> {
  const [program = ''] = words;
  if (['frontdesk', 'kubectl', 'k'].includes(program)) return deps.completeClient(words);
  return ['etcdctl', 'etcdutl'].includes(program)
    ? deps.completeEtcdctl(words)
    : Promise.resolve([]);
}

function completePath(word: string, files: Files): string[] {
  const [, flag = '', directory = ''] = /^(--[\w-]+=)?(.*\/)?/.exec(word) ?? [];
  return files
    .list(directory)
    .map((name) => directory + name)
    .map((path) => flag + (files.isDirectory(path) ? `${path}/` : path));
}

/** Returns the text to insert: what all candidates share, and a space if that completes a word. */
export function continuationOf(line: string, candidates: readonly string[]): string {
  let [shared = ''] = candidates;
  while (!candidates.every((each) => each.startsWith(shared))) shared = shared.slice(0, -1);
  const isWhole = candidates.length === 1 && !/[/=]$/.test(shared);
  return shared.slice(lastCommandOf(line).at(-1)?.length) + (isWhole ? ' ' : '');
}
