import type { ConsoleEvent } from '../../../console/events.ts';
import { leaderElection } from '../../../console/lessons/10-leader-election.ts';
import { fillVariables } from '../../../console/lessons/lesson.ts';
import { lessons } from '../../../console/lessons/lessons.ts';
import { LessonProgress } from '../../../console/lessons/progress.ts';
import { LessonFollower } from './lesson-follower.ts';

const key = '/registry/configmaps/default/notes';

/** Opens a lesson at a step. Both are counted from 1. */
function open(number: number, step: number) {
  const events: ConsoleEvent[] = [];
  const follower = new LessonFollower(lessons[number - 1], events, step - 1);
  const emit = (event: object) =>
    events.push({ member: 'member-1', at: events.length + 1, ...event });
  const change = (revision: number, version: number) => {
    const changes = [{ key, type: version === 0 ? 'delete' : 'put', version }];
    emit({ type: 'changed', revision, changes });
  };
  const request = (fields: object, revision?: number) => {
    const id = String(events.length);
    emit({ type: 'request', id, verb: 'get', plural: '', name: '', path: '', ...fields });
    if (revision !== undefined) emit({ type: 'written', request: id, key, revision });
    emit({ type: 'response', id, code: 200 });
  };
  return { follower, emit, change, request, step: () => follower.progress.position.step + 1 };
}

describe('a step that writes', () => {
  it('is done whether the change or its request is reported first', () => {
    const [one, other] = [open(1, 2), open(1, 2)];
    one.change(5, 1);
    one.request({ verb: 'create' }, 5);
    other.request({ verb: 'create' }, 5);
    other.change(5, 1);
    expect([one.step(), other.step()]).toEqual([3, 3]);
  });

  it("is not done by a controller's write", () => {
    const { emit, change, step, follower } = open(1, 2);
    emit({ type: 'written', key, revision: 5 });
    change(5, 1);
    expect(step()).toBe(2);
    expect(follower.progress.differences).toEqual(['`configmaps/notes` already exists.']);
  });

  it('is not done if its precondition did not hold', () => {
    const { emit, change, request, step } = open(1, 2);
    emit({ type: 'links', cut: [['member-1', 'member-2']] });
    request({ verb: 'create' }, 5);
    change(5, 1);
    expect(step()).toBe(2);
  });

  it('is not done during a set-up, nor by a replay of its events', () => {
    const { follower, change, request, step } = open(1, 2);
    follower.progress.beginSetUp();
    request({ verb: 'create' }, 5);
    change(5, 1);
    change(6, 0);
    follower.progress.finishSetUp(100, follower.cluster);
    request({ verb: 'create' }, 7);
    change(7, 1);
    expect(step()).toBe(2);
  });
});

it.each([
  ['frontdesk inspect', { path: `/inspect/v1/keys?prefix=${encodeURIComponent(key)}` }, 4],
  ['etcdctl get', { name: key, etcdCall: { isRange: false } }, 4],
  ['etcdctl get --prefix', { name: '/registry/', etcdCall: { isRange: true } }, 4],
  ['a misspelled key', { path: '/inspect/v1/keys?prefix=/registry/configmaps/default/notse' }, 3],
  ['a prefix without --prefix', { name: '/registry/', etcdCall: { isRange: false } }, 3],
  ['a watch', { path: '/inspect/v1/keys?prefix=/registry/&watch=1' }, 3],
])('the step that reads a key is done after %s only if that returned it', (_, fields, next) => {
  const { change, request, step } = open(1, 3);
  change(5, 1);
  request(fields);
  expect(step()).toBe(next);
});

it('a skipped step runs alone if its precondition holds, and otherwise after a set-up', () => {
  const [create, read] = [open(1, 2), open(1, 3)].map(({ follower }) => {
    follower.progress.skip();
    return follower.progress.setUpCommands.map(({ command }) => command);
  });
  const { steps, abort } = lessons[0];
  expect(create).toEqual([steps[1].command]);
  expect(read.slice(2)).toEqual([abort, ...steps.slice(0, 3).map(({ command }) => command)]);
});

it('the key list adds an object without an event, but not one that was deleted since', () => {
  const { follower, change } = open(1, 3);
  change(5, 1);
  change(6, 0);
  expect(follower.progress.differences).toEqual(['`configmaps/notes` does not exist.']);
  const listed = [key, `${key}-2`].map((each) => ({ key: each, version: 1, create: 5, mod: 5 }));
  follower.cluster.addListedKeys(listed);
  expect([...follower.cluster.objects.values()].map(({ version }) => version)).toEqual([0, 1]);
});

it('a watch starts at the revision of the ConfigMap, however that was created', () => {
  const { follower, emit } = open(6, 4);
  const { step } = follower.progress;
  const line = () => fillVariables(follower.progress.lesson, step.command, follower.cluster);
  expect(line()).toContain('resourceVersion=$rv&');
  const changes = [{ key: '/registry/configmaps/default/news', type: 'put', version: 1 }];
  emit({ type: 'changed', revision: 7, changes });
  expect(line()).toContain('resourceVersion=7&');
});

it.each([
  ['is done by a read of the running Pod', false, 10],
  ['is not done by the read that waits for a deletion, which the watch reports late', true, 9],
])('the last step of lesson 17 %s', (_, deletes, next) => {
  const { emit, request, step } = open(17, 9);
  const pod = { plural: 'pods', namespace: 'default', name: 'steady' };
  const podKey = '/registry/pods/default/steady';
  emit({ type: 'changed', revision: 7, changes: [{ key: podKey, type: 'put', version: 3 }] });
  if (deletes) {
    emit({ type: 'request', id: 'deletion', verb: 'delete', path: '', ...pod });
    emit({ type: 'written', request: 'deletion', key: podKey, revision: 8 });
  }
  request(pod);
  expect(step()).toBe(next);
});

it.each([
  [0, true],
  [1, true],
  [2, false],
  [3, false],
])('a lesson of three steps that ends with %i skipped is completed: %s', (count, isCompleted) => {
  const skipped = [0, 1, 2].slice(0, count);
  const progress = new LessonProgress(leaderElection, { step: 3, skipped, since: 0 });
  expect([progress.step, progress.isCompleted]).toEqual([undefined, isCompleted]);
});

it.each([
  ['etcdctl endpoint status --cluster -w json', true],
  ['etcdctl endpoint status -w table --cluster', false],
  ['kubectl get pods', false],
])('at the first step of lesson 17, "%s" needs a confirmation: %s', (line, needsConfirmation) => {
  expect(open(17, 1).follower.progress.needsConfirmation(line)).toBe(needsConfirmation);
});

describe('after the command that starts the new member of lesson 18', () => {
  /** The member starts for a minute, and then reaches the state. */
  async function waitForStart(state: 'running' | 'down'): Promise<boolean> {
    const { follower, emit } = open(18, 6);
    const member = 'member-3';
    const list = (hasStarted: boolean) =>
      emit({ type: 'membership', members: [{ name: member, isLearner: true, hasStarted }] });
    list(false);
    emit({ type: 'state', member, state: 'starting' });
    let elapsedMs = 0;
    return follower.progress.waitForResult(
      async (ms) => {
        elapsedMs += ms;
        if (elapsedMs < 60_000) return;
        list(state === 'running');
        emit({ type: 'state', member, state });
        expect(follower.progress.position.step).toBe(state === 'running' ? 6 : 5);
      },
      () => true,
    );
  }

  it('a slow start is not a missing result', async () => {
    expect(await waitForStart('running')).toBe(true);
  });

  it('a failed start is a missing result', async () => {
    expect(await waitForStart('down')).toBe(false);
  });

  it('the wait ends when the learner leaves the lesson', async () => {
    const { follower, emit } = open(18, 6);
    emit({ type: 'state', member: 'member-3', state: 'starting' });
    let delayCount = 0;
    const delay = async () => expect(++delayCount).toBeLessThan(10);
    expect(await follower.progress.waitForResult(delay, () => delayCount < 5)).toBe(false);
    expect(delayCount).toBe(5);
  });
});

it('a step waits for the members that it has started, unless another member is down', () => {
  const { follower, emit } = open(10, 3);
  emit({
    type: 'membership',
    members: [1, 2, 3].map((n) => ({ name: `member-${n}`, hasStarted: true })),
  });
  emit({ type: 'state', state: 'down' });
  emit({ type: 'state', state: 'starting' });
  expect(follower.progress.isWaitingForMembers).toBe(true);
  emit({ type: 'state', member: 'member-2', state: 'down' });
  expect(follower.progress.isWaitingForMembers).toBe(false);
});
