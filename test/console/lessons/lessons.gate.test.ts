import { expect, it } from '@jest/globals';
import { challenges } from '../../../console/lessons/challenges/challenges.js';
import { findLinkedLesson, lessonFragment, lessons } from '../../../console/lessons/lessons.js';

it('a link has the number in the course, and opens its lesson', () => {
  expect(lessonFragment(lessons[8])).toBe('#lesson=9-raft-replication-and-quorum');
  const names = lessons.map((lesson) => lessonFragment(lesson).replace('#lesson=', ''));
  expect(names.map(findLinkedLesson)).toEqual(lessons);
});

it('a link opens the lesson with its title, or else the one with its number in the course', () => {
  expect(findLinkedLesson('4')?.title).toBe('What apply stores');
  expect(findLinkedLesson('13-what-apply-stores')?.title).toBe('What apply stores');
  expect(['', '0', '19', '5-none'].filter(findLinkedLesson)).toEqual([]);
});

it('a step needs only earlier steps', () => {
  const wrong = lessons.flatMap(({ steps }) =>
    steps.filter(({ needs = [] }, index) => needs.some((number) => number < 1 || number > index)),
  );
  expect(wrong).toEqual([]);
});

it.each([
  [
    /learn (kill|pause|cut-|partition|slow-disk|limit-space|\w+-watches|heal)/,
    { type: 'heal', member: 'all' },
  ],
  [/learn hold/, { type: 'unhold', breakpoint: 'followers' }],
  [/learn hold/, { type: 'release', id: '' }],
  [/learn start-controllers/, { type: 'controllers', isRunning: false }],
  [/learn start-encryption/, { type: 'storage', action: 'stop-encryption' }],
])('each lesson or challenge that runs %s is undone by %j', (pattern, command) => {
  const matching = [
    ...lessons.filter(({ steps }) => steps.some((step) => pattern.test(step.command))),
    ...challenges.filter(({ solution }) => solution.some((line) => pattern.test(line))),
  ];
  for (const { title, undo } of matching)
    expect({ title, undo }).toEqual({ title, undo: expect.arrayContaining([command]) });
});

it('no command of a lesson is longer than 100 characters', () => {
  const commands = lessons.flatMap(({ steps, abort, cleanup }) => [
    abort,
    cleanup,
    ...steps.flatMap(({ command, etcdctl }) => [command, etcdctl?.command]),
  ]);
  expect(commands.filter((command) => command?.length > 100)).toEqual([]);
});

it('at most a quarter of the steps have a list, a pipe or a command substitution', () => {
  const steps = lessons.flatMap((lesson) => lesson.steps);
  const compound = steps.filter(({ command }) => /&&|[;|]|\$\(/.test(command));
  expect(compound.length).toBeLessThanOrEqual(steps.length / 4);
});
