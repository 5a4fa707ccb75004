// Starts the slowest files first, so that the run does not end with one busy worker. In a fresh
// clone, Jest has no recorded durations and would go by the size of the files.
import Sequencer from '@jest/test-sequencer';
import { hasPassed } from './passed-files.mjs';

/** These take minutes, mostly in other processes. */
const slowest =
  /\/(install|all-faults|test-controller|phases|inputs|guides|controllers|kopf|learn|command-help|type-declarations|from-[\w-]+|power-cuts|recovery|cluster-recovery|member-recovery|membership|leader-election|leader-failover|admission-sweeps|apply|apply-deletions)\.long\./;

/** The contracts, the comparisons and the smoke test are small files, but slow ones. */
const slow = /\.long\.|\/test\/(contracts\/|differential\/|e2e\/smoke\.)/;

const rankOf = ({ path }) => Number(slowest.test(path)) + Number(slow.test(path));

export default class SlowestFirst extends Sequencer {
  sort(tests) {
    const remaining = tests.filter(({ path }) => !hasPassed(path));
    return super.sort(remaining).toSorted((a, b) => rankOf(b) - rankOf(a));
  }
}
