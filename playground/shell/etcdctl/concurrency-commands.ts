// `etcdctl lock` and `etcdctl elect`. Both are a queue of keys under one prefix: each client adds a
// key with a lease of its own, and the key with the lowest create revision is first.
import { switchFlag } from '../../../cluster/flags/parser/flag-builders.ts';
import { encodeUtf8 } from '../../../runtime/text/utf8.ts';
import type { KeyRange, RangeQuery } from '../../../store/kv.ts';
import type { EtcdResponse } from '../../cluster/etcd-protocol.ts';
import type { EtcdClient } from './client.ts';
import { command, print, type CommandContext } from './command.ts';
import { EtcdctlError } from './errors.ts';
import { keepAlive } from './lease-commands.ts';
import { numberFlag, parseKeyRange } from './operations.ts';
import { rangeOutput } from './output.ts';

const defaultLockTtlSeconds = 10;
const electionTtlSeconds = 60;

const queueOf = (name: string): KeyRange => parseKeyRange('get', [`${name}/`], { prefix: true });

const firstIn = (queue: KeyRange): RangeQuery => ({
  ...queue,
  sort: { target: 'create', order: 'ascend' },
  limit: 1,
});

/** Yields the first key of the queue, and again after each change of the queue. */
async function* observe(
  client: EtcdClient,
  name: string,
  signal: AbortSignal,
): AsyncGenerator<EtcdResponse<'range'>> {
  const queue = queueOf(name);
  for (;;) {
    signal.throwIfAborted();
    const response = await client.call('range', firstIn(queue));
    yield response;
    const startRevision = (response.header?.revision ?? 0) + 1;
    try {
      for await (const { events = [] } of client.stream('watch', { ...queue, startRevision }))
        if (events.length > 0) break;
    } catch {
      // The member was lost. The next read goes to another, or reports why it cannot.
    }
  }
}

interface Entry {
  readonly name: string;
  readonly value: string;
  readonly ttlSeconds: number;
}

/**
 * Joins the queue, and calls `whenFirst` once all earlier keys are gone. The key is deleted when that
 * returns, or on Ctrl-C. Resolves to undefined if the lease ends before that.
 */
async function whileFirst(
  { name, value, ttlSeconds }: Entry,
  { client, signal }: CommandContext,
  whenFirst: (key: string, response: EtcdResponse<'range'>) => Promise<number | undefined>,
): Promise<number | undefined> {
  const { ID: lease } = await client.call('grantLease', { ttlSeconds });
  const key = `${name}/${lease.toString(16)}`;
  const done = new AbortController();
  const sessionSignal = AbortSignal.any([signal, done.signal]);
  const renew = async (): Promise<undefined> => {
    const renewals = keepAlive(client, lease, sessionSignal);
    while ((await renewals.next()).done !== true);
  };
  const wait = async (): Promise<number | undefined> => {
    await client.call('put', {
      type: 'put',
      key: encodeUtf8(key),
      value: encodeUtf8(value),
      lease,
    });
    for await (const { kvs = [] } of observe(client.withSignal(sessionSignal), name, sessionSignal))
      if (kvs[0]?.lease === lease) break;
    return whenFirst(key, await client.call('range', { key: encodeUtf8(key) }));
  };
  const renewing = renew();
  try {
    return await Promise.race([renewing, wait().then((code) => code ?? renewing)]);
  } finally {
    done.abort();
    // Like the real etcdctl, this leaves the lease to expire, which also covers a failure here.
    await client
      .withSignal(new AbortController().signal)
      .call('delete', { type: 'delete', key: encodeUtf8(key) })
      .catch(() => undefined);
  }
}

const lock = command({
  usage: 'NAME [COMMAND [ARG...]]',
  summary: 'Acquire a lock, and hold it until Ctrl-C or the end of the command.',
  flags: { ttl: numberFlag('SECONDS', 'TTL of the lease that holds the lock. Default: 10.') },
  async run({ flags, positionals: [name, program, ...args] }, context) {
    if (name === undefined)
      throw new EtcdctlError(
        'badArguments',
        'lock takes a lock name argument and an optional command to execute',
      );
    const entry = { name, value: '', ttlSeconds: flags.ttl ?? defaultLockTtlSeconds };
    const code = await whileFirst(entry, context, async (key, response) => {
      if (program === undefined) {
        print(context, rangeOutput(response, context.output));
        return undefined;
      }
      const variables = new Map(context.variables)
        .set('ETCD_LOCK_KEY', key)
        .set('ETCD_LOCK_REV', String(response.header?.revision));
      return context.runProgram(program, args, { ...context, variables });
    });
    if (code === undefined) throw new Error('session expired');
    if (code !== 0) throw new Error(`exit status ${code}`);
    return 0;
  },
});

async function listen(name: string, context: CommandContext): Promise<number> {
  let printed: number | undefined;
  for await (const response of observe(context.client, name, context.signal)) {
    const revision = response.kvs?.[0]?.mod_revision;
    if (revision === undefined || revision === printed) continue;
    printed = revision;
    print(context, rangeOutput(response, context.output));
  }
  return 0;
}

const elect = command({
  usage: 'NAME [PROPOSAL]',
  summary: 'Campaign in an election, and lead until Ctrl-C.',
  flags: { listen: { ...switchFlag('Only print each leader.'), shorthand: 'l' } },
  async run({ flags, positionals: [name, proposal, extra] }, context) {
    const reject = (message: string): EtcdctlError => new EtcdctlError('badArguments', message);
    if (name === undefined || extra !== undefined)
      throw reject('elect takes one election name argument and an optional proposal argument');
    if (proposal === undefined) {
      if (flags.listen !== true) throw reject('no proposal argument but -l not set');
      return listen(name, context);
    }
    if (flags.listen === true) throw reject('proposal given but -l is set');
    const entry = { name, value: proposal, ttlSeconds: electionTtlSeconds };
    await whileFirst(entry, context, (_key, response) => {
      print(context, rangeOutput(response, context.output));
      return Promise.resolve(undefined);
    });
    throw new Error('elect: session expired');
  },
});

export const concurrencyCommands = { lock, elect };
