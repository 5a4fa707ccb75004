// The commands of the page's etcdctl.
import { switchFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { decodeUtf8 } from '../../../runtime/text/utf8.ts';
import { printable } from '../../../runtime/text/sanitize.ts';
import { linesOf, readAll } from '../pipe.ts';
import { requireStdin } from '../program.ts';
import { command, print, type EtcdctlCommand } from './command.ts';
import { concurrencyCommands } from './concurrency-commands.ts';
import { EtcdctlError } from './errors.ts';
import { leaseCommands } from './lease-commands.ts';
import { maintenanceCommands } from './maintenance-commands.ts';
import { memberCommands } from './member-commands.ts';
import { delFlags, getFlags, parseDel, parseGet, parsePut, putFlags } from './operations.ts';
import { deleteOutput, putOutput, rangeOutput, txnOutput } from './output.ts';
import { snapshotCommands } from './snapshot-commands.ts';
import { readTxn } from './txn-input.ts';
import { watch } from './watch-command.ts';

/** The prefixes of kube-apiserver that differ from the resource's name, with those of frontdesk. */
const renamedPrefixes = Object.entries({
  '/registry/minions': '/registry/nodes',
  '/registry/services/specs': '/registry/services',
  '/registry/services/endpoints': '/registry/endpoints',
  '/registry/ingress/': '/registry/ingresses/',
  '/registry/controllers/': '/registry/replicationcontrollers/',
});

/** Returns a note if a tutorial's key has another name here, or else an empty string. */
function explainMissingKey(key: string): string {
  const [real, own = ''] = renamedPrefixes.find(([prefix]) => key.startsWith(prefix)) ?? [];
  if (real === undefined) return '';
  return `Note: a real cluster has ${real}. Here, type: ${printable(own + key.slice(real.length))}\n`;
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
    if (!response.count) context.stderr(explainMissingKey(decodeUtf8(query.key)));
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

export const commands: ReadonlyMap<string, EtcdctlCommand> = new Map(
  Object.entries({
    get,
    put,
    del,
    watch,
    txn,
    compaction,
    ...leaseCommands,
    ...concurrencyCommands,
    ...memberCommands,
    ...maintenanceCommands,
    ...snapshotCommands,
  }),
);
