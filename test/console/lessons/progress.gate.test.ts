// Tests how console events complete the steps of a lesson.
import { describe, expect, it } from '@jest/globals';
import type { ConsoleEvent } from '../../../console/events.js';
import { whatIsStored } from '../../../console/lessons/1-what-is-stored.js';
import { revisionsAndConflicts } from '../../../console/lessons/3-revisions-and-conflicts.js';
import { watchAndCompaction } from '../../../console/lessons/6-watch-and-compaction.js';
import { staleCaches } from '../../../console/lessons/8-stale-caches.js';
import { aFullStore } from '../../../console/lessons/15-a-full-store.js';
import { encryptionAtRest } from '../../../console/lessons/16-encryption-at-rest.js';
import { isTheStoreHealthy } from '../../../console/lessons/17-is-the-store-healthy.js';
import { replaceAMember } from '../../../console/lessons/18-replace-a-member.js';
import { ClusterState } from '../../../console/lessons/cluster-state.js';
import type { Lesson, ActionMatcher } from '../../../console/lessons/lesson.js';
import { LessonProgress } from '../../../console/lessons/progress.js';
import { LessonFollower } from './lesson-follower.js';

const lessonOf = (...wanted: readonly ActionMatcher[]): Lesson => ({
  title: 'One',
  minutes: 1,
  goal: '',
  introduction: '',
  recap: '',
  realCluster: '',
  steps: wanted.map((completesOn) => ({
    instruction: '',
    command: '',
    explanation: '',
    completesOn,
  })),
});

/** Returns the number of steps that the events complete. */
function countCompletedSteps(lesson: Lesson, events: readonly ConsoleEvent[], since = 0): number {
  const list = [{ type: 'challenge-set-up', at: since, member }];
  const follower = new LessonFollower(lesson, list);
  list.push(...events);
  return follower.position.step;
}

const member = 'member-1';
const cluster = new ClusterState();
const put = (at: number, key: string, version = 1): ConsoleEvent => ({
  ...{ type: 'changed', at, member, revision: at, more: 0 },
  changes: [{ key, type: 'put', bytes: 10, version, summary: '' }],
});

it("completes the naive controller's step although the console's watch is behind", () => {
  const created = (at) => [
    { type: 'request', at, member, id: `${at}`, verb: 'create', plural: 'pods', path: '' },
    { type: 'response', at, member, id: `${at}`, code: 201 },
  ];
  const events = [
    ...[1, 2, 3].flatMap(created),
    { type: 'late', at: 4, member, id: 'watch', revision: 1 },
    ...[1, 2, 3].map((n) => put(4 + n, `/registry/pods/default/naive-${n}`)),
  ];
  expect(countCompletedSteps(lessonOf(staleCaches.steps[3].completesOn), events)).toBe(1);
});

describe('a lesson step', () => {
  const lesson = lessonOf({ type: 'put', plural: 'pods', version: 1 });

  it('is completed by the expected change, regardless of the object name', () => {
    expect(countCompletedSteps(lesson, [put(1, '/registry/pods/default/any')])).toBe(1);
    expect(countCompletedSteps(lesson, [put(1, '/registry/secrets/default/any')])).toBe(0);
    expect(countCompletedSteps(lesson, [put(1, '/registry/pods/default/any', 2)])).toBe(0);
  });

  it('is not completed by earlier or replayed events', () => {
    expect(countCompletedSteps(lesson, [put(5, '/registry/pods/default/any')], 5)).toBe(0);
    const twice = lessonOf(...lesson.steps.map(({ completesOn }) => completesOn), { type: 'put' });
    const putEvent = put(1, '/registry/pods/default/any');
    expect(countCompletedSteps(twice, [putEvent, putEvent])).toBe(1);
    expect(countCompletedSteps(twice, [putEvent, put(2, '/registry/pods/default/any', 2)])).toBe(2);
  });

  it('can be skipped, and earlier events do not count toward the next step', () => {
    const progress = LessonProgress.begin(lessonOf({ type: 'snapshot' }, { type: 'restored' }), 0);
    progress.skip(5);
    progress.handleAction({ type: 'restored', at: 5 }, cluster);
    expect(progress.position.step).toBe(1);
    progress.handleAction({ type: 'restored', at: 6 }, cluster);
    expect(progress.position).toEqual({ step: 2, skipped: [0], since: 6 });
    expect(progress.isOver).toBe(true);
  });

  it('can require an action several times', () => {
    const three = lessonOf({ type: 'put', times: 3 });
    const writes = [1, 2, 3].map((at) => put(at, `/registry/pods/default/${at}`));
    expect(countCompletedSteps(three, writes.slice(1))).toBe(0);
    expect(countCompletedSteps(three, writes)).toBe(1);
  });
});

it('counts two responses for a watch that fails in its stream', () => {
  const watch = { method: 'GET', path: '/api/v1/pods?watch=1', agent: 'curl/8', verb: 'watch' };
  const about = { plural: 'pods', namespace: '', name: '' };
  const events: readonly ConsoleEvent[] = [
    { type: 'request', at: 1, member, id: 'a', ...watch, ...about },
    { type: 'response', at: 2, member, id: 'a', code: 200 },
    { type: 'response', at: 3, member, id: 'a', code: 410 },
  ];
  const lesson = lessonOf({ type: 'response', code: 200 }, { type: 'response', code: 410 });
  expect(countCompletedSteps(lesson, events)).toBe(2);
});

it('matches a stopped member by the role that it last had', () => {
  const raftStatus = {
    leader: member,
    term: 2,
    lastIndex: 1,
    committed: 1,
    applied: 1,
    revision: 1,
  };
  const events: readonly ConsoleEvent[] = [
    {
      type: 'status',
      at: 1,
      member,
      role: 'leader',
      sinceHeartbeatMs: 0,
      electionTimeoutMs: 0,
      ...raftStatus,
    },
    { type: 'state', at: 2, member: 'member-2', state: 'down' },
    { type: 'state', at: 3, member, state: 'down' },
  ];
  const leader = lessonOf({ type: 'member', state: 'down', wasLeader: true });
  expect(countCompletedSteps(leader, events.slice(0, 2))).toBe(0);
  expect(countCompletedSteps(leader, events)).toBe(1);
});

it('credits a command that was run while the previous step was still completing', () => {
  const steps = [
    { completesOn: { type: 'member', state: 'running' } },
    { completesOn: { type: 'response', verb: 'list', code: 200 } },
  ];
  const progress = LessonProgress.begin({ steps }, 0);
  progress.handleAction({ type: 'response', at: 1, verb: 'list', code: 200 }, cluster);
  expect(progress.position.step).toBe(0);
  progress.handleAction({ type: 'member', at: 2, state: 'running' }, cluster);
  expect(progress.position).toEqual({ step: 2, skipped: [], since: 2 });
});

it('a step that cannot be observed ends when it is confirmed, or when the next one is done', () => {
  const steps = [
    {},
    {},
    { completesOn: { type: 'snapshot' } },
    { completesOn: { type: 'restored' } },
  ];
  const progress = LessonProgress.begin({ steps }, 0);
  progress.confirm(steps[0]);
  progress.confirm(steps[0]);
  progress.handleAction({ type: 'restored', at: 1 }, cluster);
  expect(progress.position.step).toBe(1);
  progress.handleAction({ type: 'snapshot', at: 2 }, cluster);
  progress.confirm(steps[3]);
  expect(progress.position).toMatchObject({ step: 3, skipped: [] });
});

/** Opens a lesson at this step, after skipping those before it. */
function open(lesson: Lesson, step = 1) {
  const events: ConsoleEvent[] = [];
  const follower = new LessonFollower(lesson, events);
  for (let n = 1; n < step; n++) follower.skip();
  const emit = (event: object) => events.push({ member, at: events.length + 1, ...event });
  const write = (name: string, version: number) => {
    const key = `/registry/configmaps/default/${name}`;
    const changes = [{ key, type: version === 0 ? 'delete' : 'put', version }];
    emit({ type: 'changed', revision: events.length + 1, changes });
  };
  const request = (fields: object) => {
    const id = String(events.length);
    emit({ type: 'request', id, verb: 'get', plural: '', name: '', path: '', ...fields });
    emit({ type: 'response', id, code: 200 });
  };
  return { follower, emit, write, request };
}

describe('the step that reads a key', () => {
  const key = '/registry/configmaps/default/notes';

  it.each([
    ['frontdesk inspect', { path: `/inspect/v1/keys?prefix=${encodeURIComponent(key)}` }, 3],
    ['etcdctl get', { name: key, etcdCall: { isRange: false } }, 3],
    ['etcdctl get --prefix', { name: '/registry/', etcdCall: { isRange: true } }, 3],
    ['a misspelled key', { path: '/inspect/v1/keys?prefix=/registry/configmaps/default/notse' }, 2],
    ['a prefix without --prefix', { name: '/registry/', etcdCall: { isRange: false } }, 2],
    ['a watch', { path: '/inspect/v1/keys?prefix=/registry/&watch=1' }, 2],
  ])('is done after %s only if that returned the key', (_, fields, step) => {
    const { follower, write, request } = open(whatIsStored, 2);
    write('notes', 1);
    request(fields);
    expect(follower.position.step).toBe(step);
  });

  it('offers the skipped step that creates the key, which then no longer counts as skipped', () => {
    const { follower, write } = open(whatIsStored, 3);
    expect(follower.remedy?.command).toBe(whatIsStored.steps[1].command);
    write('notes', 1);
    expect(follower.remedy).toBeUndefined();
    expect(follower.position).toMatchObject({ step: 2, skipped: [0] });
  });

  it('offers to create the key again after an early deletion', () => {
    const { follower, write } = open(whatIsStored, 2);
    write('notes', 1);
    write('notes', 0);
    expect(follower.position.step).toBe(2);
    expect(follower.remedy?.command).toBe(whatIsStored.steps[1].command);
  });
});

it('a step whose effect came early is done as soon as it is reached', () => {
  const { follower, write, request } = open(whatIsStored);
  write('notes', 1);
  expect(follower.position.step).toBe(0);
  request({ verb: 'list', plural: 'namespaces' });
  expect(follower.position).toMatchObject({ step: 2, skipped: [] });
});

it('an unconfirmed step with an obstacle is not passed with the next one', () => {
  const { follower, write } = open(revisionsAndConflicts);
  write('price', 1);
  write('price', 2);
  expect(follower.position.step).toBe(1);
  follower.confirm(revisionsAndConflicts.steps[1]);
  expect(follower.position.step).toBe(3);
});

it('the key list adds an object without an event, but not one that was deleted since', () => {
  const { follower, write } = open(whatIsStored, 3);
  write('gone', 1);
  write('gone', 0);
  expect(follower.remedy?.command).toBe(whatIsStored.steps[1].command);
  const listed = (name: string) => ({
    key: `/registry/configmaps/default/${name}`,
    version: 1,
    create: 1,
    mod: 1,
  });
  follower.cluster.addListedKeys([listed('notes'), listed('gone')]);
  expect([...follower.cluster.objects.keys()]).toEqual(['configmaps/notes']);
  expect(follower.remedy).toBeUndefined();
});

it('the deletion of an object whose creation was skipped counts as skipped', () => {
  expect(open(whatIsStored, 4).follower.position).toMatchObject({ step: 4, skipped: [0, 1, 2, 3] });
});

it('an obstacle is removed before the steps that it has spoiled are offered', () => {
  const { follower, write } = open(revisionsAndConflicts);
  write('price', 1);
  write('price', 2);
  expect(follower.remedy?.command).toBe('kubectl delete configmap price');
  write('price', 0);
  expect(follower.remedy?.command).toBe(revisionsAndConflicts.steps[0].command);
});

describe('an effect that is there when the lesson opens', () => {
  const watchOf = (plural: string) => ({ type: 'request', id: 'w', verb: 'watch', plural, at: 0 });
  const controllers = {
    type: 'executed',
    at: 0,
    details: { type: 'controllers', isRunning: true },
  };

  it.each([
    [isTheStoreHealthy.title, isTheStoreHealthy, controllers],
    [staleCaches.title, staleCaches, watchOf('pods')],
  ])('does not pass the unconfirmed first step of "%s"', (_title, lesson, event) => {
    const follower = new LessonFollower(lesson, [event]);
    expect(follower.position.step).toBe(0);
    follower.confirm(lesson.steps[0]);
    expect(follower.position.step).toBe(2);
  });

  it.each([
    ['does not count if the undo removes it', [{ type: 'ended', id: 'w' }], 0],
    ['counts if it outlasts the undo', [], 1],
  ])('%s', (_title, undoEvents, step) => {
    const state = new ClusterState();
    state.handleEvent(watchOf('configmaps'));
    const progress = LessonProgress.begin(watchAndCompaction, 0);
    progress.isAwaitingUndo = true;
    progress.checkEffects(state, 1);
    expect(progress.position.step).toBe(0);
    for (const event of undoEvents) state.handleEvent(event);
    progress.isAwaitingUndo = false;
    progress.checkEffects(state, 2);
    expect(progress.position.step).toBe(step);
  });
});

it('only an update after encryption was enabled counts as the rewrite of the Secret', () => {
  const { follower, emit } = open(encryptionAtRest);
  const key = '/registry/secrets/default/bank';
  emit(put(1, key));
  emit({ type: 'snapshot' });
  emit(put(3, key, 2));
  emit({ type: 'storage', action: 'start-encryption' });
  expect(follower.position.step).toBe(3);
  emit(put(5, key, 3));
  expect(follower.position.step).toBe(4);
});

it('the defragmentation of each member needs three different members after the compaction', () => {
  const { follower, emit } = open(aFullStore, 7);
  const defragment = (...numbers: number[]) => {
    for (const n of numbers)
      emit({ type: 'maintained', task: 'defragment', member: `member-${n}` });
  };
  defragment(2, 3);
  emit({ type: 'status', revision: 9, compacted: 9 });
  defragment(1, 1, 1, 2);
  expect(follower.position.step).toBe(6);
  defragment(3);
  expect(follower.position.skipped).not.toContain(6);
  expect(follower.position.step).toBeGreaterThan(6);
});

describe('the replacement of a member', () => {
  const peerUrl = 'http://127.0.0.1:2383';
  const voter = (id: string, n: number) => ({
    id,
    name: `member-${n}`,
    peerUrl,
    isLearner: false,
    hasStarted: true,
  });
  const others = [voter('a', 1), voter('b', 2)];

  function removeMember(removed = voter('c', 3)) {
    const lesson = open(replaceAMember, 2);
    const list = (...third) => lesson.emit({ type: 'membership', members: [...others, ...third] });
    list(removed);
    lesson.emit({ type: 'state', member: 'member-3', state: 'down' });
    list();
    return { ...lesson, list };
  }

  it("offers the removed member's peer URL without the shell variable", () => {
    const { follower } = removeMember();
    expect(follower.commandLine(replaceAMember.steps[follower.position.step].command)).toBe(
      `etcdctl member add member-3 --learner --peer-urls=${peerUrl}`,
    );
  });

  it('keeps a peer URL with shell syntax out of the command', () => {
    const { follower } = removeMember({ ...voter('c', 3), peerUrl: 'http://a;b:1' });
    expect(follower.commandLine('echo $url')).toBe('echo $url');
  });

  it('ends with the write if the learner was promoted before it', () => {
    const { follower, list, write } = removeMember();
    list({ ...voter('d', 3), isLearner: true });
    list(voter('d', 3));
    expect(follower.position.step).toBe(6);
    write('two-voters', 1);
    expect(follower.position).toMatchObject({ step: 8, skipped: [0] });
  });
});
