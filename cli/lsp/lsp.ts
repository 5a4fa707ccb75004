// `frontdesk lsp` runs the language server on standard input and output.
import { parseArguments, UsageError } from '../../runtime/options/flag-parser.ts';
import { lspFlags } from './flags.ts';
import { LanguageServer } from './language-server.ts';
import { tuneV8 } from '../../runtime/memory/v8-flags.ts';

const processIdFlag = '--clientProcessId';

export async function lsp(argv: readonly string[]): Promise<number> {
  const { flags, positionals } = parseArguments(
    lspFlags,
    // The protocol fixes this spelling, and the library reads the flag from the command line itself.
    argv.filter((it, index) => !it.startsWith(processIdFlag) && argv[index - 1] !== processIdFlag),
  );
  if (positionals.length > 0)
    throw new UsageError('lsp takes no paths: the editor names the files');
  if (process.stdin.isTTY)
    process.stderr.write(
      'frontdesk: waiting for an editor on standard input; see frontdesk help lsp\n',
    );
  // With inlining, V8's compiler takes about a third of the CPU time of a save in a large repository.
  tuneV8('short check');
  const server = new LanguageServer(process.stdin, process.stdout, {
    isTrusted: flags.untrusted !== true,
  });
  await server.ended;
  // The library's timer that watches the editor's process cannot be stopped.
  process.exit(0);
}
