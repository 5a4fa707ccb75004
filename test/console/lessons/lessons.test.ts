import { challenges } from '../../../console/lessons/challenges/challenges.ts';
import { findLinkedLesson, lessonFragment, lessons } from '../../../console/lessons/lessons.ts';
import { joinCommands, listSetUpCommands } from '../../../console/lessons/set-up.ts';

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

it('challenges 4 to 7 build on the lessons about their subjects', () => {
  expect(challenges.slice(3, 7).map((it) => it.lessons.map(({ title }) => title))).toEqual([
    ['Watch and compaction'],
    ['Raft: replication and quorum', 'A leader that is cut off'],
    ['Revisions and conflicts', 'Backup and restore'],
    ['Leader election', 'A leader that is cut off'],
  ]);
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

it('the pasted set-up deletes nothing unless the terminal reaches the cluster for learning', () => {
  expect(joinCommands(listSetUpCommands(lessons[0], 1))).toBe(
    'eval "$(frontdesk at now)"; frontdesk learn heal && { kubectl delete configmap notes --ignore-not-found; kubectl get namespaces; }',
  );
});
