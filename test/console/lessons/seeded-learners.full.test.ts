import { lessons, numberOf } from '../../../console/lessons/lessons.ts';
import { runLearners } from './run-learners.ts';

const learnerCount = 200;
const batchSize = 20;
const firstSeeds = Array.from({ length: learnerCount / batchSize }, (_, n) => 1 + n * batchSize);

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
