// The commands of the page's etcdctl.
import { switchFlag } from '../../../cluster/flags/parser/flag-builders.js';
import { errorMessage } from '../../../runtime/error-message.js';
import type { FlagTable, Parsed } from '../../../runtime/flag-parser.js';
import { StoreError } from '../../../store/errors.js';
import { linesOf, readAll } from '../pipe.js';
import { requireStdin, type ProgramContext } from '../program.js';
import type { EtcdClient } from './client.js';
import { EtcdctlError, exitCodes } from './errors.js';
import {
  delFlags,
  getFlags,
  numberFlag,
  parseDel,
  parseGet,
  parseKeyRange,
  parsePut,
  prefixFlag,
  putFlags,
} from './operations.js';
import {
  deleteOutput,
  formatOutput,
  membersOutput,
  putOutput,
  rangeOutput,
  statusOutput,
  txnOutput,
  watchOutput,
  type EndpointStatus,
  type Output,
  type OutputOptions,
} from './output.js';
import { readTxn } from './txn-input.js';

export interface CommandContext extends ProgramContext {
  readonly client: EtcdClient;
  readonly output: OutputOptions;
}

export interface EtcdctlCommand<Table extends FlagTable = FlagTable> {
  readonly usage: string;
  readonly summary: string;
  readonly flags: Table;
  readonly hasTable?: true;
  /** Resolves to the exit code. */
  run(args: Parsed<Table>, context: CommandContext): Promise<number>;
}

/** Gives `run` the types of the command's own flags. */
const command = <Table extends FlagTable>(definition: EtcdctlCommand<Table>): EtcdctlCommand =>
  definition;

function print({ stdout, output }: CommandContext, content: Output): number {
  stdout(formatOutput(content, output));
  return 0;
}

const get = command({
  usage: 'KEY [RANGE_END]',
  summary: 'Read a key or a range of keys.',
  flags: getFlags,
  async run(args, context) {
    const { format } = context.output;
    const query = parseGet(args);
    const printsOnlyValues = args.flags['print-value-only'] === true;
    if (printsOnlyValues && format !== 'simple')
      throw new EtcdctlError('badArguments', 'print-value-only is only for `--write-out=simple`');
    if (query.countOnly === true && format === 'simple')
      throw new EtcdctlError('badArguments', '--count-only needs -w fields or -w json');
    const response = await context.client.call('range', query);
    return print(context, rangeOutput(response, { ...context.output, printsOnlyValues }));
  },
});

const put = command({
  usage: 'KEY VALUE',
  summary: 'Write a key. The value can also come from a pipe.',
  flags: putFlags,
  async run({ flags, positionals }, context) {
    const readsValue = positionals.length === 1 && flags['ignore-value'] !== true;
    const piped = readsValue ? await readAll(context.stdin ?? []) : '';
    const op = parsePut({
      flags,
      positionals: piped === '' ? positionals : [...positionals, piped],
    });
    return print(context, putOutput(await context.client.call('put', op), context.output));
  },
});

const del = command({
  usage: 'KEY [RANGE_END]',
  summary: 'Delete a key or a range of keys.',
  flags: delFlags,
  async run(args, context) {
    const response = await context.client.call('delete', parseDel(args));
    return print(context, deleteOutput(response, context.output));
  },
});

const watch = command({
  usage: 'KEY [RANGE_END]',
  summary: 'Print the changes to a key or a range of keys.',
  flags: {
    prefix: prefixFlag,
    rev: numberFlag('REVISION', 'Start with the changes of this revision.'),
    'prev-kv': switchFlag('Also print the previous value.'),
  },
  async run({ flags, positionals }, context) {
    if (positionals.length === 0 || positionals.length > 2)
      throw new EtcdctlError('badArguments', 'bad number of arguments');
    if (positionals.length === 2 && flags.prefix === true)
      throw new EtcdctlError('badArguments', '`range_end` and `--prefix` are mutually exclusive');
    const range = parseKeyRange('watch', positionals, flags);
    const query = { ...range, startRevision: flags.rev ?? 0, prevKv: flags['prev-kv'] === true };
    try {
      for await (const response of context.client.stream('watch', query))
        print(context, watchOutput(response, context.output));
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      context.stderr(`watch was canceled (${error.message})\n`);
    }
    throw new EtcdctlError('interrupted', 'watch is canceled by the server');
  },
});

const txn = command({
  usage: '[-i]',
  summary: 'Compare keys, and run one of two lists of requests.',
  flags: { interactive: { ...switchFlag('Prompt for each block of lines.'), shorthand: 'i' } },
  async run({ flags, positionals }, context) {
    if (positionals.length > 0)
      throw new EtcdctlError('badArguments', 'txn command does not accept argument');
    const input = context.stdin ?? context.typedLines?.() ?? requireStdin(context);
    const request = await readTxn(linesOf(input), (heading) => {
      if (flags.interactive === true) context.stdout(`${heading}\n`);
    });
    return print(context, txnOutput(await context.client.call('txn', request), context.output));
  },
});

const compaction = command({
  usage: 'REVISION',
  summary: 'Discard the history before a revision.',
  flags: { physical: switchFlag('Wait until the old revisions are removed from the database.') },
  async run({ flags, positionals: [text, extra] }, { client, stdout }) {
    if (text === undefined || extra !== undefined)
      throw new EtcdctlError('badArguments', 'compaction command needs 1 argument');
    if (!/^\d{1,15}$/.test(text)) throw new Error(`parsing "${text}": invalid syntax`);
    await client.call('compact', { revision: Number(text), physical: flags.physical === true });
    stdout(`compacted revision ${Number(text)}\n`);
    return 0;
  },
});

const memberList = command({
  usage: '',
  summary: 'List the members and their endpoints.',
  flags: {},
  hasTable: true,
  run: async (_args, context) =>
    print(context, membersOutput(await context.client.call('members', undefined))),
});

const endpointStatus = command({
  usage: '[--cluster]',
  summary: 'Print the role, term and log index of each endpoint.',
  flags: { cluster: switchFlag('Ask every member, instead of --endpoints.') },
  hasTable: true,
  async run({ flags }, context) {
    const { client, signal, stderr } = context;
    const cluster = flags.cluster === true ? await client.call('members', undefined) : undefined;
    const endpoints = cluster?.members?.flatMap((it) => it.clientURLs ?? []) ?? client.endpoints;
    const statuses: EndpointStatus[] = [];
    for (const endpoint of endpoints) {
      try {
        const status = await client.call('status', undefined, [endpoint]);
        statuses.push({ Endpoint: endpoint, Status: status });
      } catch (error) {
        signal.throwIfAborted();
        stderr(`Failed to get the status of endpoint ${endpoint} (${errorMessage(error)})\n`);
      }
    }
    print(context, statusOutput(statuses));
    return statuses.length === endpoints.length ? 0 : exitCodes.error;
  },
});

const snapshotSave = command({
  usage: 'FILE',
  summary: 'Save a snapshot of the store.',
  flags: {},
  async run({ positionals: [file, extra] }, { client, files, stdout }) {
    if (file === undefined || extra !== undefined)
      throw new EtcdctlError('badArguments', 'snapshot save expects one argument');
    if (client.endpoints.length > 1)
      throw new EtcdctlError(
        'interrupted',
        `snapshot must be requested to one selected node, not multiple [${client.endpoints.join(' ')}]`,
      );
    for await (const snapshot of client.stream('snapshot', undefined)) files.write(file, snapshot);
    stdout(`Snapshot saved at ${file}\n`);
    return 0;
  },
});

export const commands: ReadonlyMap<string, EtcdctlCommand> = new Map(
  Object.entries({
    get,
    put,
    del,
    watch,
    txn,
    compaction,
    'member list': memberList,
    'endpoint status': endpointStatus,
    'snapshot save': snapshotSave,
  }),
);
