// Tests how console events complete the steps of a lesson.
import { describe, expect, it } from '@jest/globals';
import { staleCaches } from '../../../console/lessons/10-stale-caches.js';
import type { Lesson, ActionMatcher } from '../../../console/lessons/lesson.js';
import { LessonProgress } from '../../../console/lessons/progress.js';
import { ActionDetector } from '../../../console/lessons/action-detector.js';
import type { ConsoleEvent } from '../../../console/events.js';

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
  const [detector, progress] = [new ActionDetector(), LessonProgress.begin(lesson, since)];
  for (const event of events)
    for (const action of detector.handleEvent(event)) progress.handleAction(action);
  return progress.position.step;
}

const member = 'member-1';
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
    expect(progress.handleAction({ type: 'restored', at: 5 })).toBe(false);
    expect(progress.handleAction({ type: 'restored', at: 6 })).toBe(true);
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
  expect(countCompletedSteps(lessonOf({ type: 'member', unhealthy: 2 }), events)).toBe(1);
});

it('credits a command that was run while the previous step was still completing', () => {
  const steps = [
    { completesOn: { type: 'member', unhealthy: 0 } },
    { completesOn: { type: 'response', verb: 'list', code: 200 } },
  ];
  const progress = LessonProgress.begin({ steps }, 0);
  progress.handleAction({ type: 'response', at: 1, verb: 'list', code: 200 });
  expect(progress.position.step).toBe(0);
  progress.handleAction({ type: 'member', at: 2, unhealthy: 0 });
  expect(progress.position).toEqual({ step: 2, skipped: [], since: 2 });
});

it('a step that cannot be observed ends when it is confirmed, or when the next one is done', () => {
  const steps = [{}, {}, { completesOn: { type: 'snapshot' } }, { completesOn: { type: 'held' } }];
  const progress = LessonProgress.begin({ steps }, 0);
  progress.confirm(steps[0]);
  progress.confirm(steps[0]);
  progress.handleAction({ type: 'held', at: 1 });
  expect(progress.position.step).toBe(1);
  progress.handleAction({ type: 'snapshot', at: 2 });
  progress.confirm(steps[3]);
  expect(progress.position).toMatchObject({ step: 3, skipped: [] });
});
