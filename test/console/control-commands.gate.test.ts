// Tests console control commands against several members, each with its own fault injector.
import { LocalMemberLink } from '../../console/member-link.ts';
import { ControlCommands } from '../../console/control-commands.ts';
import type { ConsoleEvent } from '../../console/events.ts';
import { FaultInjector, Trace } from '../../store/index.ts';
import { ManualClock } from '../store/state/manual-clock.ts';

const names = ['member-1', 'member-2', 'member-3'] as const;

function cluster(): {
  commands: ControlCommands;
  faultInjectors: FaultInjector[];
  emitted: ConsoleEvent[];
  hold: () => void;
} {
  const clock = new ManualClock();
  const faultInjectors = names.map(() => new FaultInjector(clock));
  const links = names.map(
    (name, at) =>
      new LocalMemberLink({
        name,
        clock,
        trace: new Trace(clock),
        node: undefined,
        faultInjector: faultInjectors[at],
        nameOf: (id) => `member-${id}`,
      }),
  );
  const emitted: ConsoleEvent[] = [];
  const commands = new ControlCommands(
    links,
    undefined,
    (event) => {
      emitted.push(event);
    },
    () => clock.now(),
  );
  const [first] = faultInjectors;
  first?.listen({
    held: ({ id, breakpoint }) => {
      commands.handleEvent({ type: 'held', at: 0, member: 'member-1', id, breakpoint });
    },
    released: ({ id, breakpoint }) => {
      commands.handleEvent({ type: 'released', at: 0, member: 'member-1', id, breakpoint });
    },
  });
  return {
    commands,
    faultInjectors,
    emitted,
    hold() {
      commands.execute({ type: 'hold', breakpoint: 'transaction', client: 'kubectl' });
      first?.track('write', 'kubectl/v1');
      void first?.holdAt('transaction', 'write')?.catch(() => undefined);
    },
  };
}

const state = (member: string, now: 'down' | 'paused' | 'running'): ConsoleEvent => ({
  type: 'state',
  at: 0,
  member,
  state: now,
});

describe('a paused write', () => {
  it('suspends timeouts and clears the breakpoint on all members', () => {
    const { commands, faultInjectors, hold } = cluster();
    hold();
    expect(faultInjectors.map(({ suspendsDeadlines }) => suspendsDeadlines)).toEqual([
      true,
      true,
      true,
    ]);
    expect(faultInjectors.map(({ armed }) => armed)).toEqual([[], [], []]);
    commands.execute({ type: 'release', id: 'write' });
    expect(faultInjectors.map(({ suspendsDeadlines }) => suspendsDeadlines)).toEqual([
      false,
      false,
      false,
    ]);
  });

  it.each(['down', 'paused'] as const)(
    'no longer suspends timeouts once its member is %s',
    (now) => {
      const { commands, faultInjectors, hold } = cluster();
      hold();
      commands.handleEvent(state('member-1', now));
      expect(faultInjectors[1]?.suspendsDeadlines).toBe(false);
    },
  );
});

it('restores breakpoints on a member that restarts', () => {
  const { commands, faultInjectors } = cluster();
  commands.execute({ type: 'hold', breakpoint: 'disk', client: 'kubectl' });
  commands.handleEvent(state('member-2', 'down'));
  faultInjectors[1]?.disarm('disk');
  commands.handleEvent(state('member-2', 'running'));
  expect(faultInjectors[1]?.armed).toEqual(['disk']);
});

it('broadcasts an event when a fault is injected or healed', () => {
  const { commands, faultInjectors, emitted } = cluster();
  commands.execute({ type: 'fault', member: 'member-2', fault: 'cut off' });
  commands.execute({ type: 'fault', member: 'member-3', fault: 'slow disk' });
  expect([faultInjectors[1]?.isPartitioned, faultInjectors[2]?.syncDelayMs]).toEqual([true, 400]);
  commands.execute({ type: 'heal', member: 'member-2' });
  expect(faultInjectors[1]?.isPartitioned).toBe(false);
  expect(
    emitted.map((event) => (event.type === 'state' ? `${event.member} ${event.state}` : '')),
  ).toEqual(['member-2 cut off', 'member-3 slow disk', 'member-2 running']);
});

it('confirms a command with the member that it resolved to', () => {
  const { commands } = cluster();
  expect(commands.execute({ type: 'fault', member: 'follower', fault: 'cut off' })).toBe(
    'Cut off member-3.',
  );
  expect(commands.execute({ type: 'heal', member: 'all' })).toBe('Healing member-3.');
  expect(commands.execute({ type: 'heal', member: 'all' })).toBe('Nothing to heal.');
  expect(() => commands.execute({ type: 'release', id: '' })).toThrow('no write is held');
});

it('heals the former leader by the name "leader" after leadership has moved', () => {
  const { commands, faultInjectors } = cluster();
  const progress = { term: 1, lastIndex: 1, committed: 1, applied: 1, revision: 1 };
  const reportLeader = (member: string): void => {
    const raftStatus = {
      type: 'status',
      role: 'leader',
      sinceHeartbeatMs: 0,
      electionTimeoutMs: 0,
      ...progress,
    } as const;
    commands.handleEvent({ at: 0, member, ...raftStatus });
  };
  reportLeader('member-2');
  commands.execute({ type: 'fault', member: 'leader', fault: 'cut off' });
  expect(faultInjectors[1]?.isPartitioned).toBe(true);
  reportLeader('member-3');
  commands.execute({ type: 'heal', member: 'leader' });
  expect(faultInjectors.map(({ isPartitioned }) => isPartitioned)).toEqual([false, false, false]);
});

const blockedPeersOf = (faultInjectors: FaultInjector[]): string[] =>
  faultInjectors.map((faults) => [1n, 2n, 3n].filter((peer) => faults.blocks(peer)).join());

it('cuts a link at both ends, and heals the links of a member with it', () => {
  const { commands, faultInjectors, emitted } = cluster();
  commands.execute({ type: 'cut-link', members: ['member-2', 'member-1'] });
  expect(blockedPeersOf(faultInjectors)).toEqual(['2', '1', '']);
  expect(commands.execute({ type: 'partition', members: ['follower'] })).toBe(
    'Separated member-3 from member-1, member-2.',
  );
  expect(commands.execute({ type: 'heal', member: 'member-1' })).toBe('Healing the links.');
  expect(blockedPeersOf(faultInjectors)).toEqual(['', '3', '2']);
  expect(emitted.at(-1)).toMatchObject({ type: 'links', cut: [['member-2', 'member-3']] });
});

it.each([
  ['cut-link', ['member-1', 'member-1'], 'a link joins two different members'],
  ['cut-link', ['member-1', 'member-9'], 'member member-9 not found'],
  ['partition', [...names], 'a partition needs a member on each side'],
  ['time-out', ['member-2'], 'member-2 is not running'],
] as const)('rejects %s of %j', (type, members, message) => {
  const { commands } = cluster();
  commands.handleEvent(state('member-2', 'down'));
  expect(() => commands.execute({ type, members })).toThrow(message);
});

it('cuts a member off when the next write reaches its log, and lets that write continue', () => {
  const { commands, faultInjectors } = cluster();
  const [first] = faultInjectors;
  commands.execute({ type: 'cut-off-at-write', member: 'member-1' });
  first.track('write', 'kubectl/v1');
  expect(first.isPartitioned).toBe(false);
  first.holdIfQueued('write');
  expect([first.isPartitioned, first.holdIfQueued('write'), commands.hasPausedWrite]).toEqual([
    true,
    false,
    false,
  ]);
});

it('partition-at-write cuts the links only when the next write reaches the log', () => {
  const { commands, faultInjectors } = cluster();
  const [first] = faultInjectors;
  const blocked = () => [2n, 3n].filter((peer) => first.blocks(peer));
  commands.execute({ type: 'partition-at-write', members: ['member-1', 'member-2'] });
  first.track('write', 'kubectl/v1');
  expect(blocked()).toEqual([]);
  first.holdIfQueued('write');
  expect([blocked(), commands.hasPausedWrite]).toEqual([[3n], false]);
});
