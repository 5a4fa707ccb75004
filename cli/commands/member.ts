// `frontdesk member list|token|remove` shows and changes the members of the embedded store's cluster.
import { textFlag } from '../../cluster/flags/parser/flag-builders.ts';
import { oneOf } from '../../cluster/flags/parser/value-parsers.ts';
import { writeOutput } from '../../runtime/files/write-output.ts';
import { parseArguments, UsageError } from '../../runtime/options/flag-parser.ts';
import { formatBytes } from '../../runtime/text/format-bytes.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import type { ClusterStatus, MemberStatus } from '../../store/index.ts';
import { clientFlags } from '../client/flags.ts';
import { StoreClient } from '../client/store-client.ts';
import { chooseSubcommand } from '../client/subcommand.ts';
import { formatColumns } from '../output/table.ts';

const { kubeconfig } = clientFlags;
const output = {
  ...textFlag('FORMAT', 'Output format of list: table or json.'),
  shorthand: 'o',
  parse: oneOf('table', 'json'),
};

export const flagsBySubcommand = {
  list: { kubeconfig, output },
  token: { kubeconfig },
  remove: { kubeconfig },
};

export async function member(argv: readonly string[]): Promise<number> {
  if (argv[0] === 'add')
    throw new UsageError(
      'start the new member with frontdesk serve --join, and a token from frontdesk member token',
    );
  const [subcommand, args] = chooseSubcommand('member', flagsBySubcommand, argv);
  await { list, token, remove }[subcommand](args);
  return 0;
}

async function list(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.list, argv);
  if (positionals.length > 0) throw new UsageError('member list takes no arguments');
  const status = await new StoreClient(flags.kubeconfig).status();
  const text =
    flags.output === 'json' ? JSON.stringify(status, undefined, 2) : formatStatus(status);
  process.stdout.write(`${text}\n`);
}

async function token(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.token, argv);
  if (positionals.length > 0) throw new UsageError('member token takes no arguments');
  const joinToken = await new StoreClient(flags.kubeconfig).createJoinToken();
  await writeOutput('-', `${printable(joinToken)}\n`, { holdsSecrets: true });
}

async function remove(argv: readonly string[]): Promise<void> {
  const { flags, positionals } = parseArguments(flagsBySubcommand.remove, argv);
  const [name, ...others] = positionals;
  if (!name || others.length > 0) throw new UsageError('member remove takes one name');
  const outcome = await new StoreClient(flags.kubeconfig).remove(name);
  if (outcome.result !== 'done') throw new Error(`cannot remove ${name}: ${outcome.reason}`);
  process.stdout.write(`Member ${printable(name)} removed\n`);
}

const heading = ['NAME', 'ROLE', 'STATE', 'PEER URL', 'VERSION', 'REVISION', 'DB SIZE', 'ALARMS'];

function formatStatus(status: ClusterStatus): string {
  const table = formatColumns([heading, ...status.members.map(formatRow)]);
  const problems = status.members.flatMap((it) =>
    describeProblems(it, status).map((problem) => printable(`${it.name}: ${problem}`)),
  );
  return table + [...problems, ...describeRecoveryKey(status), formatTolerance(status)].join('\n');
}

function describeProblems(
  { problem, disconnectedFrom = [], differences = [] }: MemberStatus,
  { members }: ClusterStatus,
): readonly string[] {
  // The table already shows a member that is down.
  const unreached = members
    .filter(({ id, state }) => state !== 'unreachable' && disconnectedFrom.includes(id))
    .map(({ name }) => `cannot reach ${name}`);
  return [...(problem ? [problem] : []), ...unreached, ...differences];
}

const formatRow = (it: MemberStatus): readonly string[] => [
  it.name || it.id,
  it.role,
  it.state,
  it.peerUrls.join() || '<none>',
  it.version ?? '-',
  String(it.revision ?? '-'),
  it.dbSizeBytes === undefined ? '-' : formatBytes(it.dbSizeBytes),
  it.alarms.join() || '<none>',
];

function describeRecoveryKey({ recoveryKeyId }: ClusterStatus): readonly string[] {
  if (typeof recoveryKeyId === 'string') return [`Recovery key: ${printable(recoveryKeyId)}`];
  return ['No recovery key: create one with frontdesk snapshot key.'];
}

function formatTolerance({ hasQuorum, failureTolerance }: ClusterStatus): string {
  if (!hasQuorum)
    return 'No quorum: this member cannot reach a leader and a majority of the voters.';
  if (failureTolerance === 0) return 'No more members may fail.';
  return `${failureTolerance} more ${failureTolerance === 1 ? 'member' : 'members'} may fail.`;
}
