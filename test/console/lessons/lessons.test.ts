import { expect, it } from '@jest/globals';
import { lessons, lessonsBySubject, numberOf } from '../../../console/lessons/lessons.js';

it('lessonsBySubject lists each lesson once', () => {
  const numbers = Object.values(lessonsBySubject).flat().map(numberOf);
  expect(numbers.sort((a, b) => a - b)).toEqual(lessons.map(numberOf));
});
