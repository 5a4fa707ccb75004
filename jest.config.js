// Run Jest through the npm scripts, which first transpile the tests to dist/.
import { availableParallelism } from 'node:os';
import { groupTestFiles } from './test/support/jest/projects.mjs';

const inProcessProjects = ['unit', 'integration'];

export default {
  projects: Object.entries(groupTestFiles()).map(([name, files]) => ({
    displayName: name,
    roots: ['<rootDir>/dist/test'],
    testRegex: `/(${files.join('|')})$`,
    testRunner: '<rootDir>/test/support/jest/native-runner.mjs',
    transform: {},
    ...(!inProcessProjects.includes(name) && {
      globalSetup: '<rootDir>/test/support/jest/build-bundle.mjs',
    }),
  })),
  testTimeout: 30_000,
  testSequencer: '<rootDir>/test/support/jest/sequencer.mjs',
  reporters: ['default', '<rootDir>/test/support/jest/plain-summary.mjs'],
  // The extra worker uses the time that the others spend waiting for timers and the disk.
  maxWorkers: Math.min(availableParallelism() + 1, 8),
  workerIdleMemoryLimit: '1GB',
};
