import { clientCommands } from '../../../cli/client-commands.ts';
import { commands } from '../../../cli/command-table.ts';
import { chooseBundle } from '../../../cli/process/choose-bundle.ts';

it('gives each command its own cache, and exactly the client commands their bundle', () => {
  const names = Object.keys(commands);
  expect(names.map((name) => chooseBundle([name], commands).use)).toEqual(names);
  expect(
    names.filter((name) => chooseBundle([name], commands).bundle === 'client-commands'),
  ).toEqual(Object.keys(clientCommands));
});

it.each([
  [[], 'all', 'serve'],
  [['validate', '.'], 'validate', 'validate'],
  [['lsp'], 'lsp', 'lsp'],
  [['--version'], 'overview', 'version'],
  [['help'], 'overview', 'overview'],
  [['-h'], 'overview', 'overview'],
  [['--help', 'get'], 'all', 'help'],
  [['version', '-h'], 'all', 'help'],
  [['../unknown'], 'all', 'help'],
  [['get', '-h'], 'all', 'help'],
  [['-n', 'shop', 'run', 'web', '--', '--help'], 'client-commands', 'run'],
  [['completion', '__arguments', 'frontdesk -n shop get '], 'client-commands', 'client-completion'],
  [['completion', '__arguments', 'frontdesk -n shop get'], 'all', 'completion'],
  [['completion', '__arguments', 'frontdesk try -o '], 'all', 'completion'],
])('runs %j from the bundle %s with the cache %s', (argv, bundle, use) => {
  expect(chooseBundle(argv, commands)).toEqual({ bundle, use });
});
