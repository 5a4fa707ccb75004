// The flags and the help of `frontdesk lsp`. They have their own file so that help loads no rules.
import { switchFlag } from '../../cluster/flags/parser/flag-builders.ts';
import type { CommandHelp } from '../command.ts';

export const lspFlags = {
  untrusted: switchFlag(
    'Run no program, such as git or kustomize, for files that you do not trust.',
  ),
  stdio: switchFlag('Accepted because many editors pass it. There is no other transport.'),
};

export const lspHelp: CommandHelp = {
  details: `An editor starts this command, and speaks the Language Server Protocol on its standard input and
output. The settings are those under validate: in .frontdesk.yaml. With --clientProcessId PID, it
ends when that process does.`,
  examples: [
    ['Check that an editor could start it. It ends with its input.', 'frontdesk lsp < /dev/null'],
  ],
};
