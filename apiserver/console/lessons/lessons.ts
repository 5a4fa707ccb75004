// The lessons in teaching order. A lesson's number is its position in this list.
import { whatIsStored } from './1-what-is-stored.js';
import { onePodOneKey } from './2-one-pod-one-key.js';
import { twoWriters } from './3-two-writers.js';
import { watch } from './4-watch.js';
import { twoOfThree } from './5-two-of-three.js';
import { aLeaderDies } from './6-a-leader-dies.js';
import { backupAndRestore } from './7-backup-and-restore.js';
import { whatMakesItSlow } from './8-what-makes-it-slow.js';
import type { Lesson } from './lesson.js';

export const lessons: readonly Lesson[] = [
  whatIsStored,
  onePodOneKey,
  twoWriters,
  watch,
  twoOfThree,
  aLeaderDies,
  backupAndRestore,
  whatMakesItSlow,
];
