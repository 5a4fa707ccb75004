// Tests the timing and captions that the scheduler produces for the scripted scenario.
import { PlaybackScheduler, lookAheadMs } from '../../../../console/ui/playback/scheduler.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { computeFrame, type Frame } from '../../../../console/ui/view-model/frame.ts';
import { selectCaption } from '../../../../console/ui/captions/select-caption.ts';
import { EventScript, web, buildFullScenario, type Write } from '../event-script.ts';
import { chapters } from '../../../../console/ui/playback/chapters.ts';
import { membersAt } from '../../../../console/ui/view-model/members.ts';
import { rowsAt } from '../../../../console/ui/view-model/raft-rows.ts';

const view = { columns: 9, rows: 4, watchers: 2 };

function scheduleScript(script: EventScript = buildFullScenario()): PlaybackScheduler {
  const scheduler = new PlaybackScheduler(new EventStore());
  scheduler.handleEvents(script.events);
  scheduler.scheduleUpTo((script.events.at(-1)?.at ?? 0) + 5000);
  return scheduler;
}

const scheduler = scheduleScript();
const { eventStore, schedule } = scheduler;
const at = (playbackTime: number): Frame => computeFrame(scheduler, playbackTime, view);
/** Returns the playback time at the end of the first caption with this prefix. */
function endOf(headline: string): number {
  const { cues, end } = schedule;
  const index = cues.findIndex(({ from }) =>
    selectCaption(eventStore, at(from)).headline.startsWith(headline),
  );
  expect({ headline, index }).not.toEqual({ headline, index: -1 });
  return (cues[index + 1]?.from ?? end) - 0.05;
}
const allCaptions = schedule.cues.map(({ from }) => selectCaption(eventStore, at(from)).headline);

test('defers events within the look-ahead window and reports that it is waiting', () => {
  const { events } = buildFullScenario();
  const last = events.at(-1)?.at ?? 0;
  const live = new PlaybackScheduler(new EventStore());
  live.handleEvents(events);
  live.scheduleUpTo(last + lookAheadMs / 2);
  expect(live.hasPendingEvents).toBe(true);
  live.scheduleUpTo(last + lookAheadMs);
  expect(live.hasPendingEvents).toBe(false);
});

test('a lesson on controllers captions only the writes after its start', () => {
  const { events } = buildFullScenario();
  const captionedWrites = (lessonStart: number): number[] => {
    const replay = new PlaybackScheduler(new EventStore());
    replay.setFocus('controllers', lessonStart);
    replay.handleEvents(events);
    replay.scheduleUpTo((events.at(-1)?.at ?? 0) + 5000);
    return replay.schedule.cues.flatMap(({ action }) => action?.at ?? []);
  };
  const [first = 0, ...later] = captionedWrites(0);
  expect(later.length).toBeGreaterThan(0);
  expect(captionedWrites(first)).toEqual(later);
});

test('draws the votes that a winner received from a member that is still starting', () => {
  const script = buildFullScenario();
  const [winner, voter, silent] = ['member-1', 'member-2', 'member-3'];
  for (const state of ['down', 'starting'] as const)
    for (const member of [voter, silent]) script.emit(500, { type: 'state', member, state });
  const since = script.events.at(-1).at;
  const member = winner;
  const reply = (type) => ({
    member,
    from: voter,
    outcome: 'accepted',
    message: { type, term: 4, granted: true },
  });
  for (const type of ['pre-vote', 'vote'] as const) {
    const message = { type, term: 4, lastIndex: 9, lastTerm: 3 };
    for (const to of [voter, silent]) script.emit(1, { type: 'message', member, to, message });
    script.emit(20, { type: 'received', ...reply(`${type}-reply`) });
  }
  script.elect();
  const electedAt = script.events.at(-1).at;
  const replay = new PlaybackScheduler(new EventStore());
  replay.handleEvents(script.events);
  replay.scheduleUpTo(electedAt + 15_000);

  const arrows = rowsAt(replay, Infinity, { since, foldsBackground: true }).flatMap(
    (row) => row.arrows ?? [],
  );
  expect(arrows.map(({ flight, fate }) => [flight.message.type, flight.to, fate])).toEqual([
    ['pre-vote', voter, 'delivered'],
    ['pre-vote', silent, 'lost'],
    ['pre-vote-reply', winner, 'delivered'],
    ['vote', voter, 'delivered'],
    ['vote', silent, 'lost'],
    ['vote-reply', winner, 'delivered'],
  ]);
  const states = membersAt(replay.eventStore, electedAt).map(({ name, state }) => [name, state]);
  expect(Object.fromEntries(states)).toMatchObject({ [voter]: 'running', [silent]: 'starting' });
});

test('the time slider labels the newest event, also at its right end', () => {
  const replay = new PlaybackScheduler(new EventStore());
  const { events } = buildFullScenario();
  replay.handleEvents(events);
  replay.scheduleUpTo(events.at(-1).at + 1000);
  const range = { first: 0, end: replay.schedule.end, width: 200, widthOf: () => 90 };
  expect(chapters(replay.schedule, replay.eventStore, range).at(-1)).toMatchObject({
    title: 'Recovery',
    x: 110,
  });
});

describe('captions', () => {
  test('appear in the order of the scenario', () => {
    const delivered = [
      'Ada requests 3 × nginx:1.29.',
      'Defaults and admission',
      'Write only if the key is unchanged.',
      'Committed when 2 of 3 members had it.',
      'Applied as revision 11.',
      '201 Created in 10 ms.',
      'A controller updates a status.',
      'Ben updates the Deployment web.',
      '409 Conflict: resourceVersion 11 is not 12.',
      'The leader is down.',
      'No heartbeat from a leader.',
      'member-1 starts an election.',
      'member-1 is the new leader.',
      'Applied as revision 13.',
      'member-2 recovered, four entries behind.',
      'Replication has caught up.',
    ];
    let from = 0;
    for (const headline of delivered) {
      const index = allCaptions.indexOf(headline, from);
      expect({ headline, exists: index >= 0 }).toEqual({ headline, exists: true });
      from = index;
    }
  });

  test('ignore a late heartbeat while the leader is up', () => {
    const script = new EventScript();
    script.raftStatuses();
    script.emit(1000, { ...script.events[0], sinceHeartbeatMs: 690 });
    expect(scheduleScript(script).schedule.cues).toEqual([]);
  });

  const headlinesOf = (script: EventScript): string[] => {
    const scheduled = scheduleScript(script);
    return scheduled.schedule.cues.map(
      ({ from }) =>
        selectCaption(scheduled.eventStore, computeFrame(scheduled, from + 1, view)).headline,
    );
  };

  test('do not call a member paused that restarts at once', () => {
    const script = new EventScript();
    script.raftStatuses();
    script.emit(1000, { type: 'state', member: 'member-3', state: 'down' });
    script.emit(0.002, { type: 'state', member: 'member-3', state: 'starting' });
    expect(headlinesOf(script)).toEqual(['member-3 is down.']);
  });

  test('do not call a member behind that caught up while it started', () => {
    const script = new EventScript();
    script.raftStatuses();
    const [status] = script.events;
    const progress = { lastIndex: 19, committed: 19, applied: 19 };
    script.emit(1000, { type: 'state', member: 'member-3', state: 'down' });
    script.emit(1000, { type: 'state', member: 'member-3', state: 'starting' });
    script.emit(1000, { ...status, ...progress });
    script.emit(100, { type: 'state', member: 'member-3', state: 'running' });
    script.emit(200, { ...status, ...progress, member: 'member-3' });
    expect(headlinesOf(script)).toEqual(['member-3 is down.', 'member-3 recovered.']);
  });

  test('omit an election in a lesson about the store', () => {
    const { events } = buildFullScenario();
    const focused = new PlaybackScheduler(new EventStore());
    focused.setFocus('store');
    focused.handleEvents(events);
    focused.scheduleUpTo(events.at(-1).at + 5000);
    const scenes = focused.schedule.cues.map(({ scene }) => scene);
    expect(scenes).toContain('fault');
    expect(scenes.join()).not.toMatch(/heartbeat|elect/);
  });

  test('are displayed long enough to read', () => {
    const { cues } = schedule;
    const short = cues.filter(({ from }, n) => (cues[n + 1]?.from ?? Infinity) - from < 1.2);
    expect(short).toEqual([]);
  });

  test('stretch a write to about ten seconds, and the first write to more', () => {
    const lasts = schedule.tracks.map(({ from, until }) => until - from);
    expect(lasts[0]).toBeLessThan(25);
    expect(lasts[1]).toBeGreaterThan(8);
    expect(lasts[1]).toBeLessThan(13);
  });
});

describe("a user's request", () => {
  const scale: Write = {
    ...{ who: 'ada', agent: web.agent, method: 'PATCH', verb: 'patch', plural: 'deployments' },
    ...{ name: 'web', subresource: '/scale', summary: '5 × nginx:1.29' },
  };
  const listCaptions = (of: PlaybackScheduler): string[] =>
    of.schedule.cues.map(
      ({ from }) => selectCaption(of.eventStore, computeFrame(of, from, view)).headline,
    );

  test('is narrated if it writes while a read by the same command is still playing', () => {
    const script = new EventScript();
    script.raftStatuses();
    script.wait(60_000).read(web);
    const read = script.events.length;
    script.write(scale);
    const late = new PlaybackScheduler(new EventStore());
    late.handleEvents(script.events.slice(0, read));
    late.scheduleUpTo((script.events[read - 1]?.at ?? 0) + 200);
    late.handleEvents(script.events.slice(read));
    late.scheduleUpTo((script.events.at(-1)?.at ?? 0) + 5000);
    const delivered = listCaptions(late);
    expect(delivered[0]).toBe('Ada reads Deployment web.');
    expect(delivered.at(-1)).toMatch(/^200 OK in/);
  });

  test('gets a final caption even if there is no time for all steps', () => {
    const script = new EventScript();
    script.raftStatuses();
    script.wait(60_000).write(web);
    script.wait(200).write(scale);
    const hurried = scheduleScript(script);
    expect(listCaptions(hurried).slice(-2)).toEqual([
      'Ada updates the Deployment web.',
      expect.stringMatching(/^200 OK in/),
    ]);
  });

  test.each([
    ['transaction', 'The request is canceled. Nothing was written.'],
    ['disk', 'The write was already submitted to Raft, so it continues without the client.'],
  ] as const)(
    'ends when its client disconnects while it is paused: %s',
    (breakpoint, description) => {
      const script = new EventScript();
      script.raftStatuses();
      const id = script.wait(60_000).begin(web);
      script.emit(1, { type: 'held', member: 'member-1', id, breakpoint });
      script.emit(4000, { type: 'ended', member: 'member-1', id });
      const left = scheduleScript(script);
      const last = computeFrame(left, left.schedule.cues.at(-1)?.from ?? 0, view);
      expect(selectCaption(left.eventStore, last)).toMatchObject({
        headline: 'Ada disconnected.',
        description,
      });
    },
  );

  test.each([
    [404, 'Deployment web was not found.'],
    [410, '410 Gone: the revision is too old.'],
  ])('gets an error caption even if it is a read: %d', (code, headline) => {
    const script = new EventScript();
    script.raftStatuses();
    script.wait(60_000).read(web, code);
    expect(listCaptions(scheduleScript(script)).at(-1)).toBe(headline);
  });

  test('is shown as the HTTP request that the server received', () => {
    const script = new EventScript();
    script.raftStatuses();
    script.wait(60_000).write(web);
    const scheduled = scheduleScript(script);
    const first = computeFrame(scheduled, scheduled.schedule.cues[0].from, view);
    expect(selectCaption(scheduled.eventStore, first).panel.columns[0][0].text).toBe(
      'POST /apis/apps/v1/namespaces/default/deployments',
    );
  });

  test.each([
    ['store', 'Applied as revision 2.'],
    ['raft', 'Committed when 2 of 3 members had it.'],
  ])('ends at the stage that the lesson is about within six seconds: %s', (focus, last) => {
    const script = new EventScript();
    script.raftStatuses();
    script.wait(60_000).write({ ...web, plural: 'pods' });
    const focused = new PlaybackScheduler(new EventStore());
    focused.setFocus(focus);
    focused.handleEvents(script.events);
    focused.scheduleUpTo(script.events.at(-1).at + 5000);
    expect(listCaptions(focused).at(-1)).toBe(last);
    const { cues } = focused.schedule;
    expect(cues.at(-1).from - cues[0].from).toBeLessThan(6);
  });
});

describe('a frame', () => {
  test('shows an entry as committed on two members while the third is still writing', () => {
    const { columns, narrated } = at(endOf('Committed when 2 of 3'));
    expect(columns.at(-1)?.entryStates).toEqual(['committed', 'committed', 'sent']);
    expect(narrated?.to).toBe('log');
  });

  test('is deterministic for a given playback time', () => {
    const playbackTime = endOf('409 Conflict:');
    const first = JSON.stringify(at(playbackTime));
    at(3);
    expect(JSON.stringify(at(playbackTime))).toBe(first);
  });

  test('has no new column for a rejected write', () => {
    const before = endOf('Ben updates');
    const after = at(before + 4);
    expect(after.narrated?.isRejected).toBe(true);
    expect(after.columns.at(-1)?.column).toBe(at(before).columns.at(-1)?.column);
  });
});
