// Starts the slowest files first, so that the run does not end with one busy worker. In a fresh
// clone, Jest has no recorded durations and would go by the size of the files.
import Sequencer from '@jest/test-sequencer';
import { hasPassed } from './passed-files.mjs';

/** These take minutes, mostly in other processes. */
const slowest =
  /\/(install|all-faults|test-controller|phases|inputs|guides|controllers|kopf|learn|command-help|rolling|replace-member-dir|power-cuts|recovery|cluster-recovery|member-recovery|membership|leader-election|leader-failover|operator-mistakes|admission-sweeps|apply|apply-deletions)\.(gate|full)\./;

/** These are small files, but slow ones. */
const slow = /\/test\/(contracts\/|differential\/|e2e\/smoke\.|store\/upgrade\/)/;

/** The long files have all started when this share of the short ones has. */
const longFilesShare = 0.6;

function groupOf({ path }) {
  if (slowest.test(path)) return 'slowest';
  if (path.includes('.full.')) return 'long';
  return slow.test(path) ? 'slow' : 'short';
}

/** Gives each test a position in the run, at equal distances from 0 to `end`. */
const spread = (tests, end) =>
  tests.map((test, index) => ({ test, position: (end * index) / tests.length }));

export default class SlowestFirst extends Sequencer {
  sort(tests) {
    const sorted = super.sort(tests.filter(({ path }) => !hasPassed(path)));
    const group = (name) => sorted.filter((test) => groupOf(test) === name);
    // Long files often wait for timers and elections, so short ones between them keep the cores busy.
    const mixed = [
      ...spread(group('long'), longFilesShare),
      ...spread([...group('slow'), ...group('short')], 1),
    ].sort((a, b) => a.position - b.position);
    return [...group('slowest'), ...mixed.map(({ test }) => test)];
  }
}
