// `etcdctl watch`. With -i, each typed line starts another watch.
import { switchFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { parseArguments, type Parsed } from '../../../runtime/options/flag-parser.ts';
import { StoreError } from '../../../store/errors.ts';
import type { WatchQuery } from '../../../store/kv.ts';
import { linesOf } from '../pipe.ts';
import { requireStdin } from '../program.ts';
import { command, print, type CommandContext } from './command.ts';
import { EtcdctlError } from './errors.ts';
import { numberFlag, parseKeyRange, prefixFlag } from './operations.ts';
import { watchOutput } from './output.ts';
import { splitWords } from './txn-input.ts';

const watchFlags = {
  prefix: prefixFlag,
  rev: numberFlag('REVISION', 'Start with the changes of this revision.'),
  'prev-kv': switchFlag('Also print the previous value.'),
};

function parseWatch({ flags, positionals }: Parsed<typeof watchFlags>): WatchQuery {
  if (positionals.length === 0 || positionals.length > 2)
    throw new EtcdctlError('badArguments', 'bad number of arguments');
  if (positionals.length === 2 && flags.prefix === true)
    throw new EtcdctlError('badArguments', '`range_end` and `--prefix` are mutually exclusive');
  const range = parseKeyRange('watch', positionals, flags);
  return { ...range, startRevision: flags.rev ?? 0, prevKv: flags['prev-kv'] === true };
}

/** Resolves when the server cancels the watch. */
async function printChanges(query: WatchQuery, context: CommandContext): Promise<void> {
  try {
    for await (const response of context.client.stream('watch', { ...query, needsLeader: true }))
      print(context, watchOutput(response, context.output));
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    context.stderr(`watch was canceled (${error.message})\n`);
  }
}

async function watchInteractively(context: CommandContext): Promise<never> {
  const { client, stdout, stderr } = context;
  const done = new AbortController();
  const signal = AbortSignal.any([context.signal, done.signal]);
  const watchContext = { ...context, client: client.withSignal(signal) };
  const report = (error: unknown): void => {
    if (!signal.aborted) stderr(`${errorMessage(error)}\n`);
  };
  let watchCount = 0;
  try {
    const input = context.stdin ?? context.typedLines?.() ?? requireStdin(context);
    for await (const line of linesOf(input)) {
      const [name, ...args] = splitWords(line);
      if (name === 'watch' && args.length > 0) {
        printChanges(parseWatch(parseArguments(watchFlags, args)), watchContext).catch(report);
        watchCount++;
      } else if (name === 'progress') {
        const { header } = await client.call('status', undefined);
        stdout(`progress notify: ${header?.revision}\n`.repeat(watchCount));
      } else stderr(`Invalid command ${line.trim()} (only support watch)\n`);
    }
    throw new EtcdctlError('invalidInput', 'Error reading watch request line: EOF');
  } finally {
    done.abort();
  }
}

export const watch = command({
  usage: 'KEY [RANGE_END]',
  summary: 'Print the changes to a key or a range of keys.',
  flags: {
    ...watchFlags,
    interactive: { ...switchFlag('Read lines such as "watch KEY".'), shorthand: 'i' },
  },
  async run(args, context) {
    if (args.flags.interactive === true) return watchInteractively(context);
    await printChanges(parseWatch(args), context);
    throw new EtcdctlError('interrupted', 'watch is canceled by the server');
  },
});
