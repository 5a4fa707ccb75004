// Finds the subcommand in the arguments of `config`, `rollout`, `set` and `create secret`.
import { UsageError } from '../../runtime/options/flag-parser.ts';
import { didYouMean } from '../../runtime/text/suggest.ts';
import { splitFirstWord } from '../command-name.ts';
import { KubectlOnlyError } from './kubectl-only-error.ts';

const kubectlOnlySubcommands: Readonly<Record<string, readonly string[]>> = {
  config: [
    'delete-cluster',
    'delete-context',
    'delete-user',
    'get-clusters',
    'get-contexts',
    'get-users',
    'rename-context',
    'set',
    'set-cluster',
    'set-context',
    'set-credentials',
    'unset',
    'use',
    'use-context',
    'view',
  ],
  'create secret': ['docker-registry'],
  rollout: ['pause', 'resume'],
  set: ['env', 'resources', 'selector', 'serviceaccount', 'sa', 'subject'],
};

/** Returns the name of one of the `subcommands`, and the other arguments. */
export function chooseSubcommand<Name extends string>(
  command: string,
  subcommands: Readonly<Record<Name, unknown>>,
  argv: readonly string[],
): [name: Name, argv: readonly string[]] {
  const [word = '', rest] = splitFirstWord(argv);
  // Safe because the word is one of the keys.
  if (Object.hasOwn(subcommands, word)) return [word as Name, rest];
  const names = Object.keys(subcommands);
  const problem = `unknown command "${command} ${word}"`;
  if (kubectlOnlySubcommands[command]?.includes(word) === true) throw new KubectlOnlyError(problem);
  const suggestion = word === '' ? '' : didYouMean(word, names);
  throw new UsageError(
    suggestion === ''
      ? `specify a subcommand: ${command} ${names.join('|')}`
      : problem + suggestion,
  );
}
