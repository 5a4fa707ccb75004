// Starts the slowest files first, so that the run does not end with one busy worker. In a fresh
// clone, Jest has no recorded durations and would go by the size of the files.
import Sequencer from '@jest/test-sequencer';
import { hasPassed } from './passed-files.mjs';

/** These take long for their size, mostly in other processes. */
const slow =
  /\.full\.|\/test\/(abandoned-work|contracts|differential|docs|e2e\/members|store\/upgrade|store-simulation)\/|\/(smoke|replace-member-dir)\./;

/** These small files take the longest of all. */
const slowest = /\/(abandoned-work\/[\w-]+|docs\/guides|seeded-learners)\.full\./;

/** The slow files have all started when this share of the others has. */
const slowFilesShare = 0.3;

/** Gives each test a position in the run, at equal distances from 0 to `end`. */
const spread = (tests, end) =>
  tests.map((test, index) => ({ test, position: (end * index) / tests.length }));

export default class SlowestFirst extends Sequencer {
  sort(tests) {
    const sorted = super.sort(tests.filter(({ path }) => !hasPassed(path)));
    const slowTests = [
      ...sorted.filter(({ path }) => slowest.test(path)),
      ...sorted.filter(({ path }) => slow.test(path) && !slowest.test(path)),
    ];
    const otherTests = sorted.filter(({ path }) => !slow.test(path));
    // Slow files often wait for timers and elections, so others between them keep the cores busy.
    return [...spread(slowTests, slowFilesShare), ...spread(otherTests, 1)]
      .sort((a, b) => a.position - b.position)
      .map(({ test }) => test);
  }
}
