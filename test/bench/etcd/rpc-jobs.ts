// Calls of every RPC of the etcd API. The jobs run in order, and each uses what the earlier ones have
// stored. For every 100 keys, there are ten leases, a user, a role and a client that waits for a lock.
import { Buffer } from 'node:buffer';
import { randomBytes } from 'node:crypto';
import type { EtcdLoader } from './loader.ts';

export interface RpcJob {
  readonly label: string;
  readonly count: number;
  readonly call: (index: number) => Promise<unknown>;
  readonly needsEtcd37?: boolean;
}

const job = (label: string, count: number, call: RpcJob['call']): RpcJob => ({
  label,
  count,
  call,
});

/** The number of calls of an RPC whose cost should not depend on the store's size. */
const many = 500;
const keysPerTxn = 100;
const value = randomBytes(1000);
const bytes = (text: string): Buffer => Buffer.from(text);
const keyAt = (index: number): Buffer => bytes(`key/${String(index).padStart(7, '0')}`);
const allKeys = { key: bytes('key/'), range_end: bytes('key0') };
const ttl = 3600;

/** Returns a function that calls the unary methods of one service. */
const clientOf =
  (loader: EtcdLoader, service: string) =>
  // oxlint-disable-next-line typescript/no-explicit-any -- Safe because a wrong field fails the job.
  (method: string, request = {}): Promise<any> =>
    loader.call(`${service}/${method}` as never, request as never);

function listReads(loader: EtcdLoader, keyCount: number): RpcJob[] {
  const kv = clientOf(loader, 'etcdserverpb.KV');
  const range = (label: string, count: number, fields: object): RpcJob =>
    job(`Range ${label}`, count, () => kv('Range', { ...allKeys, ...fields }));
  const [descending, byModRevision] = [2, 3];
  const isOlder = { ...allKeys, result: 2, target: 2, mod_revision: 2 ** 40 };
  return [
    job('Range of one key', many, (index) => kv('Range', { key: keyAt(index) })),
    range('of the first 500 keys', 20, { limit: 500 }),
    range('of 500 keys at an old revision', 20, { limit: 500, revision: keyCount / keysPerTxn }),
    range('that counts', 20, { count_only: true }),
    range('of all keys without values', 3, { keys_only: true }),
    range('of all keys', 1, {}),
    range('of the newest key', 3, { limit: 1, sort_order: descending, sort_target: byModRevision }),
    {
      ...job('RangeStream of all keys', 1, () =>
        loader.receive('etcdserverpb.KV/RangeStream', allKeys),
      ),
      needsEtcd37: true,
    },
    job('Txn that compares all keys', 3, () => kv('Txn', { compare: [isOlder] })),
    job('Watch of the whole history', 1, () => {
      let missing = keyCount;
      const request = { create_request: { ...allKeys, start_revision: 1 } };
      return loader.receive('etcdserverpb.Watch/Watch', request, ({ events }) => {
        missing -= events.length;
        return missing <= 0;
      });
    }),
    job('Watch until it is created', many, (index) =>
      loader.receive(
        'etcdserverpb.Watch/Watch',
        { create_request: { key: keyAt(index) } },
        ({ created }) => created,
      ),
    ),
  ];
}

function listLeaseJobs(loader: EtcdLoader, keyCount: number): RpcJob[] {
  const kv = clientOf(loader, 'etcdserverpb.KV');
  const lease = clientOf(loader, 'etcdserverpb.Lease');
  const count = Math.ceil(keyCount / 10);
  const idOf = (index: number): bigint => BigInt(1 + (index % count));
  return [
    job('LeaseGrant', count, (index) => lease('LeaseGrant', { ID: idOf(index), TTL: ttl })),
    job('Put with a lease', count, (index) => kv('Put', { key: bytes(`l/${index}`), lease: 1n })),
    job('LeaseKeepAlive on a new stream', many, (index) =>
      loader.receive('etcdserverpb.Lease/LeaseKeepAlive', { ID: idOf(index) }, () => true),
    ),
    job('LeaseTimeToLive with its keys', 20, () =>
      lease('LeaseTimeToLive', { ID: 1n, keys: true }),
    ),
    job('LeaseLeases', 20, () => lease('LeaseLeases')),
    job('LeaseRevoke of a tenth of the keys', 1, () => lease('LeaseRevoke', { ID: 1n })),
    // The later half of the leases remains for the locks.
    job('LeaseRevoke', count / 2 - 1, (index) => lease('LeaseRevoke', { ID: idOf(index + 1) })),
  ];
}

function listLockJobs(loader: EtcdLoader, keyCount: number): RpcJob[] {
  const lock = clientOf(loader, 'v3lockpb.Lock');
  const election = clientOf(loader, 'v3electionpb.Election');
  const leaseOf = (index: number): bigint => BigInt(Math.ceil(keyCount / 10) - index);
  const lockAndUnlock = async (name: string, index: number): Promise<void> => {
    const { key } = await lock('Lock', { name: bytes(name), lease: leaseOf(index) });
    await lock('Unlock', { key });
  };
  const nameOf = (index: number) => ({ name: bytes(`election-${index}`) });
  const leaders: object[] = [];
  return [
    job('Lock and Unlock', many, (index) => lockAndUnlock(`lock-${index}`, 0)),
    job('Lock and Unlock by a whole queue', 1, () =>
      Promise.all(Array.from({ length: keyCount / 100 }, (_, at) => lockAndUnlock('shared', at))),
    ),
    job('Campaign', many, async (index) => {
      const response = await election('Campaign', { ...nameOf(index), lease: leaseOf(0), value });
      leaders[index] = response.leader;
    }),
    job('Proclaim', many, (index) => election('Proclaim', { leader: leaders[index], value })),
    job('Leader', many, (index) => election('Leader', nameOf(index))),
    job('Observe', many, (index) =>
      loader.receive('v3electionpb.Election/Observe', nameOf(index), () => true),
    ),
    job('Resign', many, (index) => election('Resign', { leader: leaders[index] })),
  ];
}

function listMaintenanceJobs(loader: EtcdLoader): RpcJob[] {
  const maintenance = clientOf(loader, 'etcdserverpb.Maintenance');
  const cluster = clientOf(loader, 'etcdserverpb.Cluster');
  let self: { readonly ID: bigint; readonly peerURLs: readonly string[] };
  /** A cluster accepts one change of its members at a time. */
  const inTurn = (label: string, call: (round: number) => Promise<unknown>): RpcJob =>
    job(`20 times ${label}`, 1, async () => {
      for (let round = 0; round < 20; round++) await call(round);
    });
  return [
    job('Status', many, () => maintenance('Status')),
    job('Alarm', many, () => maintenance('Alarm')),
    job('Health check', many, () => loader.call('grpc.health.v1.Health/Check', {})),
    job('Hash', 1, () => maintenance('Hash')),
    job('HashKV', 1, () => maintenance('HashKV')),
    job('Snapshot', 1, () => loader.receive('etcdserverpb.Maintenance/Snapshot', {})),
    job('Defragment', 1, () => maintenance('Defragment')),
    job('MemberList', many, async () => ([self] = (await cluster('MemberList')).members)),
    job('MoveLeader to the leader', many, () => maintenance('MoveLeader', { targetID: self.ID })),
    inTurn('MemberUpdate', () => cluster('MemberUpdate', { ID: self.ID, peerURLs: self.peerURLs })),
    inTurn('MemberAdd and MemberRemove', async (round) => {
      // A URL that was used in the same second would get the ID of the removed member.
      const peerURLs = [`${self.peerURLs[0]}`.replace('127.0.0.1', `127.0.0.${2 + round}`)];
      const { member } = await cluster('MemberAdd', { peerURLs, isLearner: true });
      await cluster('MemberRemove', { ID: member.ID });
    }),
  ];
}

function listAuthJobs(loader: EtcdLoader, keyCount: number): RpcJob[] {
  const kv = clientOf(loader, 'etcdserverpb.KV');
  const auth = clientOf(loader, 'etcdserverpb.Auth');
  const count = Math.ceil(keyCount / 100);
  const forEach = (method: string, request: (name: string, index: number) => object): RpcJob =>
    job(method, count, (index) => auth(method, request(`name-${index}`, index)));
  const logIn = async (name: string): Promise<void> => {
    loader.token = (await auth('Authenticate', { name, password: 'secret' })).token;
  };
  const readWrite = 2;
  return [
    forEach('RoleAdd', (name) => ({ name })),
    forEach('RoleGrantPermission', (_, index) => ({
      name: 'name-0',
      perm: { permType: readWrite, key: keyAt(index) },
    })),
    forEach('UserAdd', (name) => ({ name, options: { no_password: true } })),
    job('UserAdd with a password', 2, (index) =>
      auth('UserAdd', { name: ['root', 'user'][index], password: 'initial' }),
    ),
    job('UserChangePassword', 2, (index) =>
      auth('UserChangePassword', { name: ['root', 'user'][index], password: 'secret' }),
    ),
    forEach('UserGrantRole', (role) => ({ user: 'user', role })),
    job('UserGet', 100, () => auth('UserGet', { name: 'user' })),
    job('UserList', 100, () => auth('UserList')),
    job('RoleGet', 100, () => auth('RoleGet', { role: 'name-0' })),
    job('RoleList', 100, () => auth('RoleList')),
    { ...job('AuthStatus', many, () => auth('AuthStatus')), needsEtcd37: true },
    job('AuthEnable', 1, async () => {
      await auth('RoleAdd', { name: 'root' });
      await auth('UserGrantRole', { user: 'root', role: 'root' });
      await auth('AuthEnable');
    }),
    job('Authenticate', 4, () => logIn('user')),
    job('Put with a token', many, (index) => kv('Put', { key: keyAt(index % count), value })),
    job('Authenticate and AuthDisable', 1, async () => {
      await logIn('root');
      await auth('AuthDisable');
      loader.token = undefined;
    }),
    forEach('RoleRevokePermission', (_, index) => ({ role: 'name-0', key: keyAt(index) })),
    forEach('UserRevokeRole', (role) => ({ name: 'user', role })),
    forEach('RoleDelete', (role) => ({ role })),
    forEach('UserDelete', (name) => ({ name })),
  ];
}

export function listRpcJobs(loader: EtcdLoader, keyCount: number): RpcJob[] {
  const kv = clientOf(loader, 'etcdserverpb.KV');
  const putAll = (txn: number) =>
    Array.from({ length: keysPerTxn }, (_, at) => ({
      request_put: { key: keyAt(txn * keysPerTxn + at), value },
    }));
  let revision = 0;
  return [
    job('Txn of 100 puts', keyCount / keysPerTxn, (txn) => kv('Txn', { success: putAll(txn) })),
    ...listReads(loader, keyCount),
    job('Put', many, (index) => kv('Put', { key: keyAt(index), value })),
    ...listLeaseJobs(loader, keyCount),
    ...listLockJobs(loader, keyCount),
    ...listMaintenanceJobs(loader),
    ...listAuthJobs(loader, keyCount),
    job('DeleteRange of one key', many, (index) => kv('DeleteRange', { key: keyAt(index) })),
    job('DeleteRange of all keys', 1, async () => {
      ({ revision } = (await kv('DeleteRange', allKeys)).header);
    }),
    job('Compact', 1, () => kv('Compact', { revision, physical: true })),
  ];
}
