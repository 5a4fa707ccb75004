// Runs every lesson with the real kubectl against a real cluster. Each command must complete its
// own step and no other.
import { afterAll, beforeAll, expect, it } from '@jest/globals';
import type { Lesson } from '../../../../apiserver/console/lessons/lesson.js';
import { lessons } from '../../../../apiserver/console/lessons/lessons.js';
import { Progress } from '../../../../apiserver/console/lessons/progress.js';
import { Witness } from '../../../../apiserver/console/lessons/action-detector.js';
import { Learn } from './learn.js';

const startMaxMs = 60_000;
const lessonMaxMs = 60_000;

let learn: Learn;
beforeAll(async () => {
  learn = await Learn.start();
}, startMaxMs);
afterAll(() => learn.stop());

const witness = new Witness();

it.each(lessons.map((lesson) => [lesson.title, lesson] as const))(
  '%s',
  (_, lesson) => walk(lesson),
  lessonMaxMs,
);

async function walk(lesson: Lesson): Promise<void> {
  const progress = Progress.begin(lesson, learn.latest);
  let moved = (): void => undefined;
  learn.onFact((fact) => {
    for (const deed of witness.hear(fact)) if (progress.hear(deed)) moved();
  });
  for (const [n, { command }] of lesson.steps.entries()) {
    expect({ command, step: progress.place.step }).toEqual({ command, step: n });
    const seen = new Promise<void>((resolve) => {
      moved = resolve;
    });
    await learn.run(command);
    await seen;
  }
  if (lesson.again !== undefined) await learn.run(lesson.again);
  expect(progress.isOver).toBe(true);
}
