// The commands of the page's etcdctl that concern members, and not keys.
import { switchFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import { command, print, type CommandContext } from './command.ts';
import { EtcdctlError, exitCodes } from './errors.ts';
import { numberFlag } from './operations.ts';
import {
  alarmNameOf,
  alarmsOutput,
  hashOutput,
  healthOutput,
  statusOutput,
  type EndpointHealth,
} from './output.ts';

const clusterFlags = { cluster: switchFlag('Use every member, instead of --endpoints.') };

interface ClusterFlags {
  readonly cluster: boolean | undefined;
}

async function endpointsOf(
  flags: ClusterFlags,
  { client }: CommandContext,
): Promise<readonly string[]> {
  if (flags.cluster !== true) return client.endpoints;
  const { members = [] } = await client
    .call('members', { linearizable: true })
    .catch((cause: unknown) => {
      const reason = errorMessage(cause);
      throw new Error(`failed to fetch endpoints from etcd cluster member list: ${reason}`, {
        cause,
      });
    });
  // The list is in the order of the IDs, but the console shows the members by name.
  return members.flatMap(({ clientURLs = [] }) => clientURLs).toSorted();
}

interface EndpointCall<Result> {
  readonly call: (endpoint: string) => Promise<Result>;
  /** Returns the start of the line that reports an endpoint's error. */
  readonly describeFailure: (endpoint: string) => string;
}

/** An endpoint that fails does not stop the others, but sets the exit code. */
async function callEach<Result>(
  flags: ClusterFlags,
  context: CommandContext,
  { call, describeFailure }: EndpointCall<Result>,
): Promise<{ results: Result[]; exitCode: number }> {
  const endpoints = await endpointsOf(flags, context);
  const results: Result[] = [];
  for (const endpoint of endpoints) {
    try {
      results.push(await call(endpoint));
    } catch (error) {
      context.signal.throwIfAborted();
      context.stderr(`${describeFailure(endpoint)} (${errorMessage(error)})\n`);
    }
  }
  return { results, exitCode: results.length === endpoints.length ? 0 : exitCodes.error };
}

const endpointStatus = command({
  usage: '[--cluster]',
  summary: 'Print the role, term and log index of each endpoint.',
  flags: clusterFlags,
  hasTable: true,
  async run({ flags }, context) {
    const { results, exitCode } = await callEach(flags, context, {
      call: async (endpoint) => ({
        Endpoint: endpoint,
        Status: await context.client.call('status', undefined, [endpoint]),
      }),
      describeFailure: (endpoint) => `Failed to get the status of endpoint ${endpoint}`,
    });
    print(context, statusOutput(results));
    return exitCode;
  },
});

const endpointHashKv = command({
  usage: '[--cluster]',
  summary: 'Print the hash of the keys of each endpoint.',
  flags: { ...clusterFlags, rev: numberFlag('REVISION', 'Hash the history up to this revision.') },
  hasTable: true,
  async run({ flags }, context) {
    const { results, exitCode } = await callEach(flags, context, {
      call: async (endpoint) => ({
        Endpoint: endpoint,
        HashKV: await context.client.call('hashKv', { revision: flags.rev ?? 0 }, [endpoint]),
      }),
      describeFailure: (endpoint) => `Failed to get the hash of endpoint ${endpoint}`,
    });
    print(context, hashOutput(results));
    return exitCode;
  },
});

/** As in etcdctl 3.5, an endpoint is healthy if it serves a linearizable read and has no alarm. */
async function checkHealth(
  endpoint: string,
  { client, signal }: CommandContext,
): Promise<EndpointHealth> {
  const startMs = performance.now();
  let error = '';
  try {
    await client.call('range', { key: encodeUtf8('health') }, [endpoint]);
    const { alarms = [] } = await client.call('alarms', { disarms: false }, [endpoint]);
    if (alarms.length > 0)
      error = `Active Alarm(s): ${alarms.map(({ alarm }) => alarmNameOf(alarm)).join(' ')}`;
  } catch (cause) {
    signal.throwIfAborted();
    error = errorMessage(cause);
  }
  return { endpoint, took: `${(performance.now() - startMs).toFixed(1)}ms`, error };
}

const endpointHealth = command({
  usage: '[--cluster]',
  summary: 'Check that each endpoint can reach a quorum.',
  flags: clusterFlags,
  hasTable: true,
  async run({ flags }, context) {
    const endpoints = await endpointsOf(flags, context);
    const results = await Promise.all(endpoints.map((each) => checkHealth(each, context)));
    print(context, healthOutput(results));
    const unhealthy = results.filter(({ error }) => error !== '');
    if (context.output.format === 'simple')
      for (const { endpoint, error } of unhealthy)
        context.stderr(`${endpoint} is unhealthy: failed to commit proposal: ${error}\n`);
    if (unhealthy.length > 0) throw new Error('unhealthy cluster');
    return 0;
  },
});

const defrag = command({
  usage: '[--cluster]',
  summary: 'Release the space that compaction has freed.',
  flags: clusterFlags,
  async run({ flags }, context) {
    const { exitCode } = await callEach(flags, context, {
      async call(endpoint) {
        await context.client.call('defragment', undefined, [endpoint]);
        context.stdout(`Finished defragmenting etcd member[${endpoint}]\n`);
      },
      describeFailure: (endpoint) => `Failed to defragment etcd member[${endpoint}]`,
    });
    return exitCode;
  },
});

const alarmCommand = (summary: string, request: { disarms: boolean }) =>
  command({
    usage: '',
    summary,
    flags: {},
    run: async (_args, context) =>
      print(context, alarmsOutput(await context.client.call('alarms', request))),
  });

const moveLeader = command({
  usage: 'MEMBER_ID',
  summary: 'Hand the leadership to another member.',
  flags: {},
  async run({ positionals: [id, extra] }, { client, stdout }) {
    if (id === undefined || extra !== undefined)
      throw new EtcdctlError('badArguments', 'move-leader command needs 1 argument');
    if (!/^[\da-f]{1,16}$/i.test(id))
      throw new EtcdctlError(
        'badArguments',
        `parsing "${id}": invalid syntax; member list shows the IDs`,
      );
    for (const endpoint of client.endpoints) {
      const { header, leader = 0n } = await client.call('status', undefined, [endpoint]);
      if (header?.member_id !== leader) continue;
      await client.call('moveLeader', { target: BigInt(`0x${id}`) }, [endpoint]);
      stdout(`Leadership transferred from ${leader.toString(16)} to ${id}\n`);
      return 0;
    }
    throw new EtcdctlError(
      'badArguments',
      `no leader endpoint given at [${client.endpoints.join(' ')}]`,
    );
  },
});

export const maintenanceCommands = {
  'endpoint status': endpointStatus,
  'endpoint health': endpointHealth,
  'endpoint hashkv': endpointHashKv,
  'alarm list': alarmCommand('List the alarms, such as NOSPACE.', { disarms: false }),
  'alarm disarm': alarmCommand('Clear all alarms.', { disarms: true }),
  defrag,
  'move-leader': moveLeader,
};
