import { historyIdWrite } from '../../../store/state/history-id.ts';
import { Members, encodeMember, memberWrite } from '../../../store/state/members.ts';
import { memoryBackend, type BackendWrite } from '../../../store/backend/backend.ts';
import type { MemberInfo } from '../../../store/index.ts';

const member = (id: bigint, overrides: Partial<MemberInfo> = {}): MemberInfo => ({
  id,
  name: '',
  peerUrls: [`http://peer-${id.toString()}.example:2380`],
  clientUrls: [],
  isLearner: false,
  ...overrides,
});

async function membersWith(...writes: readonly BackendWrite[]): Promise<Members> {
  const backend = memoryBackend();
  await backend.commit(writes);
  return new Members(backend);
}

const text = ({ bucket, key, value }: BackendWrite): string =>
  `${bucket} ${Buffer.from(key).toString()} ${value ? Buffer.from(value).toString() : '-'}`;

describe('the member list', () => {
  it('is stored byte for byte as etcd stores it', () => {
    const started = member(0x91bc3c398fb3c146n, {
      name: 'default',
      peerUrls: ['http://localhost:2380'],
      clientUrls: ['http://localhost:2379'],
    });
    expect(text(memberWrite(started))).toBe(
      'members 91bc3c398fb3c146 {"id":10501334649042878790,"peerURLs":["http://localhost:2380"],"name":"default","clientURLs":["http://localhost:2379"]}',
    );
    const odd = member(1n, { isLearner: true, name: 'a<b>&c' });
    expect(Buffer.from(encodeMember(odd)).toString()).toBe(
      '{"id":1,"peerURLs":["http://peer-1.example:2380"],"isLearner":true,"name":"a\\u003cb\\u003e\\u0026c"}',
    );
  });

  it("announces a member's first start at once, keeps it at a restart, and drops it at a removal", async () => {
    const members = await membersWith(memberWrite(member(1n)), historyIdWrite('1.abc'));
    const start = (firstStartId) =>
      members.run({ type: 'member-publish', ...member(1n), firstStartId });
    expect(members.announcedHistory).toBe('1.abc');
    start('first');
    expect(members.announcedHistory).toBe('1.abc 1=first');
    start('second');
    expect(members.announcedHistory).toBe('1.abc 1=first');
    members.applyConfChange(1n, { voters: [], learners: [] }, new Uint8Array());
    expect(members.announcedHistory).toBe('1.abc');
  });

  it('announces the first starts that it loads from the backend', async () => {
    const started = memberWrite(member(1n, { firstStartId: 'first' }));
    const members = await membersWith(started, historyIdWrite('1.abc'));
    expect(members.announcedHistory).toBe('1.abc 1=first');
  });

  it('is loaded from the backend, sorted by ID', async () => {
    const list = [member(2n), member(0xffffffffffffffffn, { name: 'z' }), member(16n)];
    const members = await membersWith(...list.map(memberWrite));
    expect(members.list()).toEqual([list[0], list[2], list[1]]);
  });

  it('tracks a member being added as a learner, promoted and removed', async () => {
    const members = await membersWith(memberWrite(member(1n)));
    const encoded = encodeMember(member(2n, { isLearner: true }));
    const added = members.applyConfChange(2n, { voters: [1n], learners: [2n] }, encoded);
    expect(added.map(text)).toEqual([text(memberWrite(member(2n, { isLearner: true })))]);
    const promoted = members.applyConfChange(
      2n,
      { voters: [1n, 2n], learners: [] },
      new Uint8Array(0),
    );
    expect(promoted.map(text)).toEqual([text(memberWrite(member(2n)))]);
    // Repeating the change has no effect.
    expect(members.applyConfChange(2n, { voters: [1n, 2n], learners: [] }, encoded)).toEqual([]);
    const removed = members.applyConfChange(2n, { voters: [1n], learners: [] }, new Uint8Array(0));
    expect(removed.map(text)).toEqual(['members 2 -', 'members_removed 2 removed']);
    expect(members.removed).toEqual([2n]);
    expect(members.list()).toEqual([member(1n)]);
  });

  it('records published names and client URLs, and the cluster version on first publish', async () => {
    const members = await membersWith(memberWrite(member(1n)));
    const publish = {
      type: 'member-publish',
      id: 1n,
      name: 'a',
      clientUrls: ['http://a:1'],
      peerUrls: ['http://ignored:1'],
    } as const;
    expect(members.run(publish).map(text)).toEqual([
      text(memberWrite(member(1n, { name: 'a', clientUrls: ['http://a:1'] }))),
      'cluster clusterVersion 3.6.0',
    ]);
    expect(members.run(publish)).toHaveLength(1);
    expect(() => members.run({ ...publish, id: 2n })).toThrow(/member not found/);
  });

  it('adds the first publisher if it is empty, as in stores that predate clustering', async () => {
    const members = await membersWith();
    const peerUrls = ['http://a:2'];
    members.run({ type: 'member-publish', id: 1n, name: 'a', clientUrls: [], peerUrls });
    expect(members.list()).toEqual([member(1n, { name: 'a', peerUrls, isStarted: true })]);
  });
});
