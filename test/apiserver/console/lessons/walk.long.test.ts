// Runs every lesson with the real kubectl against a real cluster. Each command must complete its
// own step and no other.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import type { Lesson } from '../../../../apiserver/console/lessons/lesson.js';
import { lessons } from '../../../../apiserver/console/lessons/lessons.js';
import { LessonProgress } from '../../../../apiserver/console/lessons/progress.js';
import { ActionDetector } from '../../../../apiserver/console/lessons/action-detector.js';
import { LearnProcess } from './learn.js';

const startTimeoutMs = 60_000;
const lessonTimeoutMs = 60_000;

let learn: LearnProcess;
beforeAll(async () => {
  learn = await LearnProcess.start();
}, startTimeoutMs);
afterAll(() => learn.stop());

const detector = new ActionDetector();

it.each(lessons.map((lesson) => [lesson.title, lesson] as const))(
  '%s',
  (_, lesson) => runLesson(lesson),
  lessonTimeoutMs,
);

async function runLesson(lesson: Lesson): Promise<void> {
  const progress = LessonProgress.begin(lesson, learn.latest);
  let moved = (): void => undefined;
  learn.onEvent((event) => {
    for (const action of detector.handleEvent(event)) if (progress.handleAction(action)) moved();
  });
  for (const [n, { command }] of lesson.steps.entries()) {
    expect({ command, step: progress.place.step }).toEqual({ command, step: n });
    const seen = new Promise<void>((resolve) => {
      moved = resolve;
    });
    await learn.run(command);
    await seen;
  }
  if (lesson.cleanup !== undefined) await learn.run(lesson.cleanup);
  expect(progress.isOver).toBe(true);
}
