// The commands of the page's etcdctl that list and change the members.
import { switchFlag, textFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import type { EtcdResponse } from '../../cluster/etcd-protocol.ts';
import { command, print } from './command.ts';
import { EtcdctlError } from './errors.ts';
import { getFlags, isLinearizable } from './operations.ts';
import { headerFields, membersOutput, type Output } from './output.ts';

const formatId = (id = 0n): string => id.toString(16).padStart(16);

const changeOutput = (
  id: bigint | undefined,
  action: string,
  response: EtcdResponse<'members'>,
): Output => ({
  simple: [`Member ${formatId(id)} ${action} cluster ${formatId(response.header?.cluster_id)}`],
  fields: headerFields(response.header),
  json: response,
});

const list = command({
  usage: '',
  summary: 'List the members and their endpoints.',
  flags: { consistency: getFlags.consistency },
  hasTable: true,
  async run({ flags }, context) {
    const request = { linearizable: isLinearizable(flags.consistency) };
    return print(context, membersOutput(await context.client.call('members', request)));
  },
});

const add = command({
  usage: 'NAME --peer-urls=URL [--learner]',
  summary: 'Add a member. frontdesk learn heal NAME starts it.',
  flags: {
    'peer-urls': textFlag(
      'LIST',
      'Address of the new member. Only that of a removed one can start here.',
    ),
    learner: switchFlag('Add it without a vote.'),
  },
  async run({ flags, positionals: [name, extra] }, context) {
    const { 'peer-urls': urls = '', learner: isLearner = false } = flags;
    if (name === undefined) throw new EtcdctlError('badArguments', 'member name not provided');
    if (extra !== undefined) throw new EtcdctlError('badArguments', 'too many arguments');
    if (urls === '') throw new EtcdctlError('badArguments', 'member peer urls not provided');
    const response = await context.client.call('addMember', {
      peerUrls: urls.split(','),
      isLearner,
    });
    const id = response.member?.ID;
    const cluster = (response.members ?? []).flatMap(({ ID, name: own = '', peerURLs = [] }) =>
      peerURLs.map((url) => `${ID === id ? name : own}=${url}`),
    );
    const output = changeOutput(id, 'added to', response);
    const variables = [
      `ETCD_NAME="${name}"`,
      `ETCD_INITIAL_CLUSTER="${cluster.join()}"`,
      `ETCD_INITIAL_ADVERTISE_PEER_URLS="${urls}"`,
      'ETCD_INITIAL_CLUSTER_STATE="existing"',
    ];
    return print(context, { ...output, simple: [...output.simple, '', ...variables] });
  },
});

const changeCommand = (method: 'removeMember' | 'promoteMember', action: string, summary: string) =>
  command({
    usage: 'MEMBER_ID',
    summary,
    flags: {},
    async run({ positionals: [text, extra] }, context) {
      if (text === undefined || extra !== undefined)
        throw new EtcdctlError('badArguments', 'member ID is not provided');
      if (!/^[\da-f]{1,16}$/i.test(text))
        throw new EtcdctlError(
          'badArguments',
          `bad member ID arg "${text}"; member list shows the IDs`,
        );
      const id = BigInt(`0x${text}`);
      return print(context, changeOutput(id, action, await context.client.call(method, { id })));
    },
  });

export const memberCommands = {
  'member list': list,
  'member add': add,
  'member promote': changeCommand('promoteMember', 'promoted in', 'Give a learner its vote.'),
  'member remove': changeCommand('removeMember', 'removed from', 'Remove a member.'),
};
