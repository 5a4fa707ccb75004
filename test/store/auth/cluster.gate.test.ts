// Tests that user and role changes made through any member apply to all three.
import type { Member } from '../../../store/index.ts';
import { bytes, put, TestNodes } from '../member/test-nodes.ts';

const nodes = new TestNodes();
const root = { user: 'root', authRevision: 0 };
let members: readonly Member[];

beforeAll(async () => {
  await nodes.allocateUrls('a', 'b', 'c');
  const initialCluster = nodes.cluster('a', 'b', 'c');
  members = await Promise.all(
    ['a', 'b', 'c'].map((name) => nodes.start(name, { initialCluster, bcryptCost: 4 })),
  );
  // Safe because three members were started.
  const [a, b, c] = members as readonly [Member, Member, Member];
  await a.auth.addUser('root', 'toor', undefined);
  await b.auth.grantRole('root', 'root');
  await c.auth.addUser('alice', 'password', undefined);
  await a.auth.addRole('r');
  await b.auth.grantPermission('r', { type: 'readwrite', key: bytes('a') });
  await c.auth.grantRole('alice', 'r');
  await a.auth.enable();
});

afterAll(async () => {
  await nodes.close();
  expect(nodes.failures).toEqual([]);
});

const putA = {
  compare: [],
  success: [{ type: 'put', key: bytes('a'), value: bytes('') }],
  failure: [],
} as const;

/** Stopping or starting a member may change the leader, which fails the reads in progress. */
async function retryOnLeaderChange(operation) {
  for (let attempt = 1; ; attempt++) {
    try {
      return await operation();
    } catch (error) {
      if (error.code !== 'leader-changed' || attempt === 5) throw error;
    }
  }
}

describe('auth in a cluster', () => {
  it('has the same users and auth revision on every member', async () => {
    const states = await Promise.all(members.map(({ auth }) => auth.status(root)));
    expect(new Set(states.map(({ authRevision }) => authRevision)).size).toBe(1);
    for (const { auth } of members) expect(await auth.listUsers(root)).toEqual(['alice', 'root']);
  });

  it('accepts a token from another member immediately', async () => {
    for (const issuer of members) {
      const token = await issuer.auth.authenticate('alice', 'password');
      for (const verifier of members) {
        const caller = await verifier.auth.callerOf(token);
        expect(caller?.user).toBe('alice');
        await verifier.storeFor(caller).txn(putA);
      }
    }
  });

  it('enforces a revocation on every member immediately', async () => {
    for (const [at, changer] of members.entries()) {
      await changer.auth.revokeRole('alice', 'r', root);
      for (const member of members) {
        const write = member.storeFor({ user: 'alice', authRevision: 0 }).txn(putA);
        await expect(write).rejects.toMatchObject({ code: 'permission-denied' });
        const read = member.storeFor({ user: 'alice', authRevision: 0 }).range({ key: bytes('a') });
        await expect(read).rejects.toMatchObject({ code: 'permission-denied' });
      }
      await members[(at + 1) % members.length]!.auth.grantRole('alice', 'r', root);
    }
  });

  it('is enforced by a member that was down while it was enabled (#14571)', async () => {
    await members[0]!.auth.disable(root);
    await nodes.stop('c');
    const [a] = members as readonly [Member]; // Safe because three members were started.
    await retryOnLeaderChange(() => a.auth.status(root));
    await a.auth.addUser('late', 'password', undefined);
    await a.auth.enable();
    await put(a, 'while away');
    const c = await nodes.start('c', { bcryptCost: 4 });
    const write = c.storeFor({ user: '', authRevision: 0 }).txn(putA);
    await expect(write).rejects.toMatchObject({ code: 'user-empty' });
    expect(await retryOnLeaderChange(() => c.auth.getUser('late', root))).toEqual([]);
  });
});
