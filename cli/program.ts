// frontdesk's command line: finds the subcommand and imports only that. A failure is one line on stderr
// and exit code 1; a mistake in the arguments 2.
import { commandOf, isServer } from './command-name.js';
import { commands } from './command-table.js';

export { startOver } from './process/startup-complete.js';

export async function program(argv: readonly string[]): Promise<number> {
  const [first = '', ...rest] = argv;
  if (['help', '--help', '-h'].includes(first)) return help(rest[0]);
  if (first === '--version') return program(['version']);
  const [name, words] = commandOf(argv);
  if (!isServer(argv)) {
    endWithReader();
    // Packages' old habits are nothing that who types a command can mend.
    process.noDeprecation = true;
  }
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command === undefined || words.includes('--help') || words.includes('-h')) return help(name);
  try {
    const run = await command.load();
    return await run(words);
  } catch (error) {
    const { describeFailure } = await import('./output/error-message.js');
    const { line, code } = describeFailure(error);
    process.stderr.write(`frontdesk: ${line}\n`);
    return code;
  }
}

/** `frontdesk watch pods | head`: nobody reads on, so the command ends, as one that SIGPIPE ends. The server goes on. */
function endWithReader(): void {
  process.stdout.on('error', ({ code, message }: NodeJS.ErrnoException) => {
    if (code !== 'EPIPE') process.stderr.write(`frontdesk: ${message}\n`);
    process.exit(code === 'EPIPE' ? 128 + 13 : 1);
  });
}

async function help(command: string | undefined): Promise<number> {
  endWithReader();
  return (await import('./commands/help.js')).help(command);
}
