// The `lease` commands of the page's etcdctl.
import { switchFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { sleep, systemClock } from '../../../runtime/time/clock.ts';
import { errorMessage } from '../../../runtime/text/error-message.ts';
import type { EtcdResponse } from '../../cluster/etcd-protocol.ts';
import type { EtcdClient } from './client.ts';
import { command, print } from './command.ts';
import { EtcdctlError } from './errors.ts';
import {
  formatLeaseId,
  grantOutput,
  keepAliveOutput,
  leasesOutput,
  revokeOutput,
  timeToLiveOutput,
} from './lease-output.ts';
import { parseLeaseId } from './operations.ts';

const retryMs = 500;
/** etcd's client waits for the first renewal for a second more than its dial timeout. */
const firstRenewalTimeoutMs = 3000;

function parseIdArgument([text, extra]: readonly string[], usageError: string): bigint {
  if (text === undefined || extra !== undefined) throw new EtcdctlError('badArguments', usageError);
  return parseLeaseId(text, 'bad lease ID arg (REASON), expecting ID in Hex');
}

const failWith =
  (action: string) =>
  (cause: unknown): never => {
    throw new Error(`failed to ${action} (${errorMessage(cause)})`, { cause });
  };

/**
 * Renews the lease after each third of its TTL, as etcd's client does, until it no longer exists.
 * The loss of a member or of the leader delays a renewal. If the delay exceeds the TTL, this
 * function stops renewing.
 */
export async function* keepAlive(
  client: EtcdClient,
  id: bigint,
  signal: AbortSignal,
): AsyncGenerator<EtcdResponse<'keepLeaseAlive'>> {
  let deadlineMs = systemClock.monotonic() + firstRenewalTimeoutMs;
  while (systemClock.monotonic() < deadlineMs) {
    const response = await client.call('keepLeaseAlive', { id }).catch(() => undefined);
    signal.throwIfAborted();
    if (response?.TTL === 0) return;
    if (response) {
      deadlineMs = systemClock.monotonic() + response.TTL * 1000;
      yield response;
    }
    await sleep(systemClock, response ? (response.TTL * 1000) / 3 : retryMs, signal);
    signal.throwIfAborted();
  }
}

const grant = command({
  usage: 'TTL',
  summary: 'Create a lease that expires after TTL seconds.',
  flags: {},
  async run({ positionals: [text, extra] }, context) {
    if (text === undefined || extra !== undefined)
      throw new EtcdctlError('badArguments', 'lease grant command needs TTL argument');
    if (!/^[-+]?\d{1,18}$/.test(text))
      throw new EtcdctlError(
        'badArguments',
        `bad TTL (strconv.ParseInt: parsing "${text}": invalid syntax)`,
      );
    const request = { ttlSeconds: Number(text) };
    const response = await context.client
      .call('grantLease', request)
      .catch(failWith('grant lease'));
    return print(context, grantOutput(response));
  },
});

const revoke = command({
  usage: 'ID',
  summary: 'Delete a lease and its keys.',
  flags: {},
  async run({ positionals }, context) {
    const id = parseIdArgument(positionals, 'lease revoke command needs 1 argument');
    const response = await context.client
      .call('revokeLease', { id })
      .catch(failWith('revoke lease'));
    return print(context, revokeOutput(id, response));
  },
});

const timeToLive = command({
  usage: 'ID',
  summary: 'Print the time until a lease expires.',
  flags: { keys: switchFlag('Also print the keys that are attached to the lease.') },
  async run({ flags, positionals }, context) {
    const id = parseIdArgument(positionals, 'lease timetolive command needs lease ID as argument');
    const withKeys = flags.keys === true;
    const response = await context.client.call('leaseTimeToLive', { id, withKeys });
    return print(context, timeToLiveOutput(response, withKeys));
  },
});

const list = command({
  usage: '',
  summary: 'List the leases.',
  flags: {},
  run: async (_args, context) =>
    print(context, leasesOutput(await context.client.call('leases', undefined))),
});

const keepAliveCommand = command({
  usage: 'ID',
  summary: 'Renew a lease until you press Ctrl-C.',
  flags: { once: switchFlag('Renew it only once.') },
  async run({ flags, positionals }, context) {
    const { client, signal, output, stdout } = context;
    const id = parseIdArgument(positionals, 'lease keep-alive command needs lease ID as argument');
    if (flags.once === true) {
      const response = await client.call('keepLeaseAlive', { id }).catch((error: unknown) => {
        throw new EtcdctlError('badConnection', errorMessage(error));
      });
      if (response.TTL === 0)
        throw new EtcdctlError('badConnection', 'etcdserver: requested lease not found');
      return print(context, keepAliveOutput(response));
    }
    for await (const response of keepAlive(client, id, signal))
      print(context, keepAliveOutput(response));
    if (output.format === 'simple') stdout(`lease ${formatLeaseId(id)} expired or revoked.\n`);
    return 0;
  },
});

export const leaseCommands = {
  'lease grant': grant,
  'lease revoke': revoke,
  'lease timetolive': timeToLive,
  'lease list': list,
  'lease keep-alive': keepAliveCommand,
};
