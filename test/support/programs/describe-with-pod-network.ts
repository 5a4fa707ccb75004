import { requirePodPrograms } from '../../../checkers/test-controller/programs/requirements.ts';
import { describeNeeding } from '../needing.ts';

const isAvailable = await requirePodPrograms([]).then(
  () => true,
  () => false,
);

/** Declares tests that need --pod-program. Outside CI, they are skipped where it does not work. */
export const describeWithPodNetwork = describeNeeding('a network namespace for Pods', isAvailable);
