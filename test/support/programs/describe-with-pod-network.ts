import { describe } from '@jest/globals';
import { requirePodPrograms } from '../../../checkers/test-controller/programs/requirements.js';

const isAvailable = await requirePodPrograms([]).then(
  () => true,
  () => false,
);

/** Declares tests that need --pod-program. Outside CI, they are skipped where it does not work. */
export const describeWithPodNetwork = isAvailable || process.env['CI'] ? describe : describe.skip;
