import { lessons, numberOf } from '../../../console/lessons/lessons.ts';
import { seed } from '../../support/seeds.ts';
import { runLearners } from './run-learners.ts';

/** `.ci/run explore` sets a larger number. */
const learnerCount = Number(process.env['LEARNERS_PER_LESSON'] ?? 10);
const batchSize = 10;
const firstSeeds = Array.from(
  { length: Math.ceil(learnerCount / batchSize) },
  (_, batch) => 1 + (seed - 1) * learnerCount + batch * batchSize,
);

describe.each(lessons.map(numberOf))('lesson %i', (number) => {
  it.each(firstSeeds)(
    `tells the truth to ${batchSize} learners from seed %i on, who all finish`,
    async (first) => {
      const runs = Array.from({ length: batchSize }, (_, n) => `${number}:${first + n}`);
      expect(await runLearners(runs)).toBe('');
    },
    900_000,
  );
});
