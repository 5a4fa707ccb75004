// Runs real replicas through elections, partitions, conflicts and restarts, and compares the Raft
// view's steps with the messages that the members really exchanged.
import {
  explain,
  labelsOf,
  messageCaption,
} from '../../../../console/ui/captions/raft-messages.ts';
import { isRefusal, type Flight } from '../../../../console/ui/playback/raft-steps.ts';
import { PlaybackScheduler } from '../../../../console/ui/playback/scheduler.ts';
import { EventStore } from '../../../../console/ui/state/event-store.ts';
import { membersAt } from '../../../../console/ui/view-model/members.ts';
import { rowsAt } from '../../../../console/ui/view-model/raft-rows.ts';
import { nameOf, ObservedCluster } from './observed-cluster.ts';

const comparedFields = {
  append: ['prevIndex', 'prevTerm', 'commit'],
  'append-reply': ['index', 'rejected', 'hintIndex', 'hintTerm'],
  vote: ['lastIndex', 'lastTerm'],
  'pre-vote': ['lastIndex', 'lastTerm'],
  'vote-reply': ['granted'],
  'pre-vote-reply': ['granted'],
};

const describeMessage = (from: string, to: string, message, entries: string[]): string =>
  [
    `${from}>${to} ${message.type} term=${message.term}`,
    ...comparedFields[message.type].map((name) => `${name}=${message[name]}`),
    ...entries,
  ].join(' ');

const describeReal = (message): string =>
  describeMessage(
    nameOf(message.from),
    nameOf(message.to),
    message,
    (message.entries ?? []).map(({ index, term }) => `${index}/${term}`),
  );

const describeDrawn = ({ sender, to, message }): string =>
  describeMessage(
    sender,
    to,
    message,
    (message.entries ?? []).flatMap(({ first, last, term }) =>
      Array.from({ length: last - first + 1 }, (_, n) => `${first + n}/${term}`),
    ),
  );

/** Returns the arrows and notes as the diagram orders them. */
function drawingOf({ scheduler }: ObservedCluster, since = 0) {
  const rows = rowsAt(scheduler, Infinity, { since, foldsBackground: false });
  return {
    arrows: rows.flatMap((row) => (row.type === 'arrows' ? row.arrows : [])),
    notes: rows.flatMap((row) => (row.type === 'note' ? [row.note] : [])),
  };
}

/** Lists the steps and captions in which a member's term or a leader's commit index goes back. */
function findRegressions({ schedule }: PlaybackScheduler): string[] {
  const regressions: string[] = [];
  const highest = new Map<string, number>();
  const check = (counter: string, value: number, text: string): void => {
    if (value < (highest.get(counter) ?? 0))
      regressions.push(`${counter} was ${highest.get(counter)} before ${text}`);
    else if (!Number.isNaN(value)) highest.set(counter, value);
  };
  const commitOf = (member: string) => `commit of ${member} in ${highest.get(`term of ${member}`)}`;
  for (const step of schedule.raftSteps) {
    if (step.type === 'note') {
      const { kind, member, text, entries } = step;
      if (kind === 'commit') check(commitOf(member), entries[1], text);
      else if (kind !== 'discard')
        check(`term of ${member}`, Number(/term (\d+)/.exec(text)?.[1]), text);
    } else if (!step.isLateArrival && /^(?:append|vote|heartbeat)/.test(step.message.type)) {
      const { sender, message, key } = step;
      check(`term of ${sender}`, message.term, key);
      if (message.type === 'append') check(commitOf(sender), message.commit, key);
    }
  }
  for (const { scene, term } of schedule.cues) if (scene === 'elected') check('term', term, scene);
  return regressions;
}

function findMistakes(observed: ObservedCluster): string[] {
  const mistakes = findRegressions(observed.scheduler);
  const flights = observed.scheduler.schedule.raftSteps.filter(
    (step): step is Flight => step.type === 'flight' && step.message.type in comparedFields,
  );
  const exchanges = observed.exchanges.filter(({ message }) => message.type in comparedFields);
  const positions = new Map<string, number[]>();
  for (const [n, flight] of flights.entries())
    positions.set(describeDrawn(flight), [...(positions.get(describeDrawn(flight)) ?? []), n]);

  // Each message is drawn once. Only one whose sender died before its report may be missing.
  const texts = exchanges.map(({ message }) => describeReal(message));
  const uncertain = new Set(texts.filter((_, n) => !exchanges[n].isReported));
  for (const text of new Set([...texts, ...positions.keys()])) {
    const real = exchanges.filter((_, n) => texts[n] === text);
    const sent = real.filter(({ direction }) => direction === 'sent');
    const drawn = (positions.get(text) ?? []).map((n) => flights[n]);
    if (drawn.length > sent.length || drawn.length < sent.filter((it) => it.isReported).length)
      mistakes.push(`${text}: sent ${sent.length} times, drawn ${drawn.length} times`);
    const arrived = drawn.filter(({ receipt }) => receipt && receipt.outcome !== 'dropped').length;
    if (!uncertain.has(text) && arrived !== real.length - sent.length)
      mistakes.push(
        `${text}: arrived ${real.length - sent.length} times, drawn so ${arrived} times`,
      );
  }

  // A message is drawn after all that its sender had sent or received before.
  const counts = new Map<string, number>();
  const latest = new Map<bigint, number>();
  for (const [n, { direction, message }] of exchanges.entries()) {
    const occurrence = counts.get(direction + texts[n]) ?? 0;
    counts.set(direction + texts[n], occurrence + 1);
    const position = positions.get(texts[n])?.[occurrence];
    const member = direction === 'sent' ? message.from : message.to;
    if (position === undefined || uncertain.has(texts[n])) continue;
    if (direction === 'sent' && position < (latest.get(member) ?? 0))
      mistakes.push(`${texts[n]}: drawn before ${describeDrawn(flights[latest.get(member)])}`);
    latest.set(member, Math.max(position, latest.get(member) ?? 0));
  }

  // The reason that the view gives for a reply agrees with the reply.
  for (const reply of flights.filter(({ message }) => message.type.endsWith('-reply'))) {
    if (uncertain.has(describeDrawn(reply))) continue;
    const outcome = reply.request?.receipt?.outcome;
    if (outcome === undefined || (outcome !== 'accepted') !== isRefusal(reply.message))
      mistakes.push(`${describeDrawn(reply)}: explained by ${outcome}`);
  }

  // The rows fold repetitions, but lose none.
  const { arrows } = drawingOf(observed);
  const compared = arrows.filter(({ flight }) => flight.message.type in comparedFields);
  const total = compared.reduce((sum, { count }) => sum + count, 0);
  if (total !== flights.length) mistakes.push(`${flights.length} messages in ${total} arrows`);
  return mistakes;
}

async function expectTrueDrawing(seed: number, members: number, maxDelayMs: number): Promise<void> {
  const observed = new ObservedCluster(seed, members, maxDelayMs);
  const { cluster, world } = observed;
  const writeFor = async (ms: number): Promise<void> => {
    for (const end = world.nowMs + ms; world.nowMs < end;) {
      observed.write(world.random.pick(cluster.initialMembers));
      await observed.runFor(100 + world.random.delayMs(400));
    }
  };
  await observed.runFor(6000);
  for (const fault of ['down', 'cut off', 'partition', 'time out'] as const) {
    await writeFor(1000);
    const id = observed.leaderId;
    if (fault === 'partition')
      observed.partition(members === 5 ? [id, observed.followerIds[0]] : [id]);
    else if (fault === 'time out') observed.faults.get(observed.followerIds[0]).timeOut(0);
    else observed.setState(id, fault);
    // This entry reaches no quorum, and conflicts with one of the next leader.
    observed.write(id);
    await writeFor(world.random.between(2500, 4000));
    observed.partition([]);
    if (fault === 'down' || fault === 'cut off')
      observed.setState(id, fault === 'down' ? 'starting' : 'running');
    await observed.runFor(3000);
  }
  await observed.runFor(12_000);
  expect(world.failure).toBeUndefined();
  expect({ seed, mistakes: findMistakes(observed) }).toEqual({ seed, mistakes: [] });

  const { arrows, notes } = drawingOf(observed);
  expect(notes.filter(({ kind }) => kind === 'elected').length).toBeGreaterThanOrEqual(4);
  expect(notes.some(({ kind }) => kind === 'discard')).toBe(true);
  expect(arrows.some(({ flight }) => isRefusal(flight.message))).toBe(true);
  for (const [id, { node }] of cluster.machines) {
    const { state } = observed.scheduler.schedule.raftStates.get(nameOf(id)).at(-1);
    const { role, term, lastIndex, commitIndex } = node.replica;
    expect([state.role, state.term, state.log.at(-1).last, state.commit]).toEqual([
      role,
      term,
      lastIndex,
      commitIndex,
    ]);
  }
}

it.each([3, 5])(
  'draws each append, refusal and vote of %i members once, in causal order, with its true fields',
  (members) => expectTrueDrawing(1, members, 1000),
  60_000,
);

it('draws what the members exchanged with more seeds and delays', async () => {
  for (let seed = 2; seed < 12; seed++)
    await expectTrueDrawing(seed, seed % 2 === 0 ? 3 : 5, 500 * (seed % 5));
}, 240_000);

it.each([2, 3])(
  'no term or commit index goes back if one member reports many seconds late (seed %i)',
  async (seed) => {
    const observed = new ObservedCluster(seed, seed % 2 === 0 ? 3 : 5, 200);
    const { world, scheduler } = observed;
    // The first delay covers the startup, and outlasts the wait for a starting member.
    for (const delayMs of [14_000, 7000]) {
      const [late] = observed.followerIds;
      const endMs = world.nowMs + delayMs;
      observed.silentUntilMs.set(late, endMs);
      await observed.runFor(delayMs > 10_000 ? 3000 : 500);
      observed.faults.get(late).timeOut(0);
      while (world.nowMs < endMs + 1000) {
        for (const id of [late, late, observed.followerIds[0]]) observed.write(id);
        await observed.runFor(700);
      }
      expect(observed.leaderId).toBe(late);
    }
    await observed.runFor(4000);

    expect(findRegressions(scheduler)).toEqual([]);
    expect(linesOf(scheduler)).toContainEqual(expect.stringMatching(/^reported late/));
    const { term, lastIndex } = observed.cluster.leader;
    expect(scheduler.schedule.cues.findLast(({ scene }) => scene === 'elected').term).toBe(term);
    expect(scheduler.schedule.raftStates.get(nameOf(observed.leaderId)).at(-1).state).toMatchObject(
      {
        vote: nameOf(observed.leaderId),
        progress: observed.followerIds.map((id) => ({
          member: nameOf(id),
          next: lastIndex + 1,
          match: lastIndex,
        })),
      },
    );
  },
);

it('draws an append that was built before a commit above the note on that commit', () => {
  const scheduler = new PlaybackScheduler(new EventStore());
  const log = [{ first: 5, last: 5, term: 1 }];
  const state = { role: 'leader', term: 1, log, progress: [] };
  const message = { type: 'append', term: 1, prevIndex: 4, prevTerm: 1, entries: log, commit: 4 };
  scheduler.handleEvents([
    { type: 'raft', member: 'a', state: { ...state, commit: 4 }, at: 100 },
    { type: 'raft', member: 'a', state: { ...state, commit: 5 }, at: 101 },
    { type: 'message', member: 'a', to: 'b', message, isDropped: false, at: 102 },
  ]);
  scheduler.scheduleUpTo(1000);
  expect(scheduler.schedule.raftSteps).toMatchObject([{ message }, { text: 'commits entry 5' }]);
});

it('adds no rows for the pre-votes of a minority while the majority takes writes', async () => {
  const observed = new ObservedCluster(1, 5, 0);
  await observed.runFor(6000);
  observed.partition(observed.followerIds.slice(0, 2));
  await observed.runFor(8000);
  const countPreVotes = () =>
    linesOf(observed.scheduler).filter((it) => /^pre-vote.*lost/.test(it)).length;
  const before = countPreVotes();
  for (let n = 0; n < 3; n++) {
    observed.write(observed.leaderId);
    await observed.runFor(2500);
  }
  expect(before).toBeGreaterThan(0);
  expect(countPreVotes()).toBe(before);
});

it('folds the messages that a member replays from its startup into one row', () => {
  const scheduler = new PlaybackScheduler(new EventStore());
  const message = { type: 'vote', term: 2, lastIndex: 1, lastTerm: 1 } as const;
  scheduler.handleEvents([
    ...[100, 200, 400].map((at) => ({ type: 'message', member: 'a', to: 'b', message, at })),
    { type: 'status', member: 'a', role: 'follower', term: 2, at: 300 },
  ]);
  scheduler.scheduleUpTo(1000);
  expect(rowsAt(scheduler, Infinity, { since: 0, foldsBackground: true })).toMatchObject([
    { type: 'fold', isStartup: true, count: 2 },
    { type: 'arrows' },
  ]);
});

it('draws how a new leader replaces the conflicting entry of an old one, and says why', async () => {
  const observed = new ObservedCluster(1, 3, 0);
  await observed.runFor(6000);
  const old = observed.leaderId;
  const { lastIndex: agreed, term } = observed.cluster.leader;
  observed.setState(old, 'cut off');
  observed.write(old);
  await observed.runFor(10_000);
  const since = observed.scheduler.schedule.raftSteps.at(-1).at;
  observed.write(observed.leaderId);
  await observed.runFor(500);
  observed.setState(old, 'running');
  await observed.runFor(2000);

  const { arrows, notes } = drawingOf(observed, since);
  const flights = arrows
    .filter(({ fate }) => fate === 'delivered')
    .map(({ flight }) => flight)
    .filter(({ sender, to }) => [sender, to].includes(nameOf(old)));
  const repair = flights.find(({ message }) => 'entries' in message && message.entries.length > 0);
  expect(labelsOf(repair)[0]).toBe(
    `append ${agreed + 1}–${agreed + 2} after ${agreed} (term ${term}), commit ${agreed + 2}`,
  );
  expect(explain(repair)).toMatch(/^Accepted: .* in place of its own\.$/);
  expect(messageCaption(repair).panel.columns[0].map(({ text }) => text)).toEqual([
    `term: ${term + 1}`,
    `leaderId: ${nameOf(observed.leaderId)}`,
    `prevLogIndex: ${agreed}`,
    `prevLogTerm: ${term}`,
    `entries: [${agreed + 1}–${agreed + 2} of term ${term + 1}]`,
    `leaderCommit: ${agreed + 2}`,
  ]);
  expect(notes.find(({ kind }) => kind === 'discard')).toMatchObject({
    member: nameOf(old),
    text: expect.stringContaining(`entry ${agreed + 1} of term ${term}`),
  });
});

it('draws a split vote when four of five members time out together', async () => {
  const observed = new ObservedCluster(1, 5, 0);
  await observed.runFor(6000);
  const term = observed.cluster.leader.term + 1;
  for (const id of observed.followerIds) {
    observed.faults.get(id).timeOut(150);
    await observed.runFor(10);
  }
  await observed.runFor(8000);

  const { arrows, notes } = drawingOf(observed);
  const texts = notes.map(({ text }) => text);
  expect(texts.filter((text) => text === `candidate in term ${term}`)).toHaveLength(4);
  expect(texts).toContain(`no majority in term ${term}`);
  expect(texts).not.toContain(`elected leader of term ${term}`);
  expect(observed.cluster.leader.term).toBeGreaterThan(term);
  const reasons = arrows.map(({ flight }) => explain(flight));
  expect(reasons).toContainEqual(expect.stringMatching(/has already voted for itself/));
});

it('draws no message as lost when healthy members have too many to report', async () => {
  const observed = new ObservedCluster(1, 3, 0);
  await observed.runFor(6000);
  const since = observed.scheduler.schedule.raftSteps.at(-1).at;
  for (let n = 0; n < 150; n++) {
    observed.write(observed.leaderId);
    await observed.runFor(10);
  }
  await observed.runFor(8000);

  const { arrows, notes } = drawingOf(observed, since);
  expect(new Set(arrows.map(({ fate }) => fate))).toEqual(new Set(['delivered', 'unconfirmed']));
  expect(notes.map(({ text }) => text)).toContain('too many messages: some are not drawn');
});

/** Returns a text for each note and arrow, from top to bottom. */
const linesOf = (scheduler: PlaybackScheduler): string[] =>
  rowsAt(scheduler, Infinity, { since: 0, foldsBackground: false }).flatMap((row) =>
    row.type === 'arrows'
      ? row.arrows.map(({ flight, fate }) => `${labelsOf(flight).at(-1)}: ${fate}`)
      : [row.text],
  );

it('keeps the rows of held acks, and draws the released ones before the commit', async () => {
  const observed = new ObservedCluster(1, 3, 0);
  await observed.runFor(6000);
  const faults = observed.faults.get(observed.leaderId);
  faults.holdsReplies = true;
  observed.write(observed.leaderId);
  await observed.runFor(2000);
  const index = observed.cluster.leader.lastIndex;
  const before = linesOf(observed.scheduler);
  expect(before).toContain(`ack ${index}: held`);
  faults.holdsReplies = false;
  await observed.runFor(2000);

  const after = linesOf(observed.scheduler);
  expect(after.slice(0, before.length)).toEqual(before);
  expect(after[after.indexOf(`commits entry ${index}`) - 1]).toBe(`ack ${index}: delivered`);
  const released = drawingOf(observed).arrows.filter(({ flight }) => flight.isLateArrival);
  expect(released.map(({ flight }) => flight.sender).sort()).toEqual(
    observed.followerIds.map(nameOf),
  );
});

it.each([
  ['just before', 999, ['vote?: held', 'is paused']],
  ['during', 1500, ['is paused', 'vote?: held']],
])('draws a message sent %s a pause as held, and its arrival after it', (_, at, held) => {
  const scheduler = new PlaybackScheduler(new EventStore());
  const message = { type: 'vote', term: 2, lastIndex: 1, lastTerm: 1 } as const;
  scheduler.handleEvents([
    { type: 'state', member: 'b', state: 'running', at: 100 },
    { type: 'state', member: 'b', state: 'paused', at: 1000 },
    { type: 'message', member: 'a', to: 'b', message, isDropped: false, at },
  ]);
  scheduler.scheduleUpTo(2000);
  expect(linesOf(scheduler)).toEqual(held);
  scheduler.handleEvents([
    { type: 'state', member: 'b', state: 'running', at: 3000 },
    { type: 'received', member: 'b', from: 'a', message, outcome: 'accepted', at: 3001 },
  ]);
  scheduler.scheduleUpTo(10_000);
  expect(linesOf(scheduler)).toEqual([...held, 'resumes', 'vote?: delivered']);
});

it('does not count a repeated reply in a row above its request', () => {
  const scheduler = new PlaybackScheduler(new EventStore());
  const request = { type: 'pre-vote', term: 2, lastIndex: 1, lastTerm: 1 } as const;
  const reply = { type: 'pre-vote-reply', term: 2, granted: true } as const;
  const exchange = (from: string, to: string, message, at: number) => [
    { type: 'message', member: from, to, message, isDropped: false, at },
    { type: 'received', member: to, from, message, outcome: 'accepted', at: at + 1 },
  ];
  scheduler.handleEvents([
    ...exchange('a', 'b', request, 100),
    { type: 'state', member: 'c', state: 'down', at: 200 },
    ...exchange('b', 'a', reply, 300),
    ...exchange('a', 'b', request, 400),
    ...exchange('b', 'a', reply, 500),
  ]);
  scheduler.scheduleUpTo(10_000);
  expect(linesOf(scheduler).slice(-2)).toEqual(['pre-vote?: delivered', 'granted: delivered']);
});

it("a starting member is up from its first message, although a peer's report of it is late", () => {
  const scheduler = new PlaybackScheduler(new EventStore());
  const message = { type: 'vote-reply', term: 2, granted: true } as const;
  scheduler.handleEvents([
    { type: 'state', member: 'a', state: 'starting', at: 100 },
    { type: 'state', member: 'a', state: 'running', at: 300 },
    { type: 'state', member: 'a', state: 'down', at: 400 },
    { type: 'received', member: 'b', from: 'a', message, outcome: 'accepted', at: 200 },
  ]);
  const states = [150, 250, 450].map((at) => membersAt(scheduler.eventStore, at)[0].state);
  expect(states).toEqual(['starting', 'running', 'down']);
});

it.each([
  ['waits for the report of a starting voter', false],
  ['does not wait for a starting learner, which reports nothing', true],
])('playback %s', (_title, isLearner) => {
  const scheduler = new PlaybackScheduler(new EventStore());
  const members = [{ id: '1', name: 'a', peerUrl: '', isLearner, hasStarted: false }];
  const message = { type: 'append-reply', term: 2, index: 5, rejected: false } as const;
  scheduler.handleEvents([
    { type: 'membership', member: 'b', applied: 5, members, at: 50 },
    { type: 'state', member: 'a', state: 'starting', at: 100 },
    { type: 'received', member: 'b', from: 'a', message, outcome: 'accepted', at: 200 },
  ]);
  scheduler.scheduleUpTo(500);
  expect(scheduler.hasPendingEvents).toBe(!isLearner);
});
