import { NoLeaderTimeout } from '../../../../cluster/server/storage-backend/no-leader-timeout.ts';
import {
  findEtcdOutage,
  findMemberOutage,
  suspendWatchesInOutages,
} from '../../../../cluster/server/storage-backend/suspend-watches.ts';
import { sleep } from '../../../../runtime/time/clock.ts';
import { StoreError } from '../../../../store/index.ts';
import { onTestFinished } from '../../../support/cleanup.ts';
import { RestFixture } from '../../../support/servers/rest-fixture.ts';
import { FakeElections } from './fake-elections.ts';

const configMaps = { resource: 'configmaps', namespace: 'default' };

/** `createFindOutage` receives the fake clock of the API. */
async function openWatchedApi(createFindOutage) {
  const rest = await new RestFixture().open();
  onTestFinished(() => rest.close());
  const { clock, deps, signal } = rest;
  const messages: string[] = [];
  const log = (message: string): void => void messages.push(message);
  const findOutage = createFindOutage(clock);
  void suspendWatchesInOutages({ findOutage, caches: deps.caches, clock, log }, signal);
  const pass = async (seconds: number): Promise<void> => {
    for (let i = 0; i < 2 * seconds; i++) await clock.settle(500);
  };
  return { rest, messages, pass, watch: await rest.watch(configMaps) };
}

describe('the watches of a member', () => {
  async function openMemberApi() {
    const member = Object.assign(new FakeElections(), { healthProblem: undefined });
    const api = await openWatchedApi((clock) => {
      const timeout = new NoLeaderTimeout(member, clock, 1_000);
      return () => Promise.resolve(findMemberOutage(member, timeout));
    });
    return { ...api, member };
  }

  it('end without a leader, are refused meanwhile, and resume where they were', async () => {
    const { rest, member, messages, pass, watch } = await openMemberApi();
    const { metadata } = await rest.create({ ...configMaps, body: { metadata: { name: 'a' } } });
    const resumed = { ...configMaps, query: `resourceVersion=${metadata.resourceVersion}` };
    member.change(false);
    await pass(12);
    expect(watch.isEnded).toBe(false);
    await pass(3);
    expect([watch.isEnded, watch.events.map(({ type }) => type)]).toEqual([true, ['ADDED']]);
    expect(await rest.refusal('watch', resumed)).toMatchObject({
      code: 429,
      reason: 'TooManyRequests',
      message:
        'storage is (re)initializing: the store has no leader: its members have not elected one',
      details: { retryAfterSeconds: 1 },
    });

    await pass(10);
    await rest.create({ ...configMaps, body: { metadata: { name: 'b' } } });
    member.change(true);
    await pass(2);
    const { events } = await rest.watch(resumed);
    await rest.settle();
    expect(events.map(({ object }) => object.metadata.name)).toEqual(['b']);
    expect(messages).toEqual(['watches are ended and refused', 'watches are served again']);
  });

  it('outlast 100 elections, including ones with split votes', async () => {
    const { rest, member, messages, pass, watch } = await openMemberApi();
    for (let election = 0; election < 100; election++) {
      member.change(false);
      await pass(1 + (election % 6));
      member.change(true);
      await pass(0.5);
    }
    await rest.create({ ...configMaps, body: { metadata: { name: 'a' } } });
    await rest.settle();
    expect([watch.isEnded, watch.events.length, messages]).toEqual([false, 1, []]);
  });

  it('include one that was accepted before the suspension, and starts after it', async () => {
    const { rest, member, pass } = await openMemberApi();
    const { start } = await rest.handle('watch', configMaps);
    member.change(false);
    await pass(15);
    const calls: string[] = [];
    start({ send: () => calls.push('send') > 0, end: () => calls.push('end') });
    expect(calls).toEqual(['end']);
  });

  it.each([
    ['wal', true],
    ['apply', true],
    ['read', true],
    ['backend', false],
    ['corruption', false],
  ])('with the health problem %s end: %s', async (cause, isEnded) => {
    const { member, pass, watch } = await openMemberApi();
    member.healthProblem = { cause, reason: cause };
    await pass(15);
    expect(watch.isEnded).toBe(isEnded);
  });
});

it.each([
  ['timeout', true],
  ['no-leader', true],
  ['stopped', true],
  ['permission-denied', false],
  ['too-many-requests', false],
])('watches end within 30 s if each read of etcd fails with %s: %s', async (code, isEnded) => {
  const { pass, watch } = await openWatchedApi((clock) => {
    // The etcd client retries a read for ten seconds.
    const range = () => sleep(clock, 10_000).then(() => Promise.reject(new StoreError(code)));
    return () => findEtcdOutage({ range }, '/registry');
  });
  await pass(30);
  expect(watch.isEnded).toBe(isEnded);
});
