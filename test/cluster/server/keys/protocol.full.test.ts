import { selectSeeds } from '../../../support/seeds.ts';
import { defineProtocolTests } from './protocol-scenarios.ts';

describe.each(selectSeeds(2, 3, 4, 5, 6))('with seed %d', (seed) => {
  defineProtocolTests(seed);
});
