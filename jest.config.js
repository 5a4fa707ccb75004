// A file's suffix is its tier, and each tier is a project.
import { execFileSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { fromRoot } from './scripts/project.mjs';
import { hidePrograms } from './test/support/jest/hide-programs.mjs';
import { isResumed } from './test/support/jest/passed-files.mjs';
import { selectEtcdPrograms } from './test/support/jest/select-etcd.mjs';

// Jest measures only the modules that it loads itself, so it would report 0%.
if (process.argv.some((arg) => /^--(coverage|collectCoverage)(=true)?$/.test(arg)))
  throw new Error('for coverage, run: npm test -- --coverage');

// `npm test` has done this already, but `npx jest` and editors have not.
execFileSync(process.execPath, [fromRoot('scripts/prepare.mjs'), '--tools', '--assets-only'], {
  stdio: 'inherit',
});

selectEtcdPrograms();
hidePrograms();

// The workers inherit these flags. Most of their code runs too briefly for inlining to pay for its
// compilation, and a larger young generation is collected less often.
process.execArgv.push('--no-turbo-inlining', '--min-semi-space-size=16');

const projectOf = (tier, testMatch, setup) => ({
  displayName: tier,
  roots: ['<rootDir>/test'],
  testMatch,
  testRunner: '<rootDir>/test/support/jest/native-runner.mjs',
  transform: {},
  globalSetup: setup && `<rootDir>/test/support/jest/${setup}.mjs`,
});

/** This is the only test of the quick tier that needs the bundle. */
const smokeTest = '**/test/e2e/smoke.test.ts';

export default {
  projects: [
    projectOf('quick', ['**/*.test.ts', '!**/*.{gate,full}.test.ts', `!${smokeTest}`]),
    projectOf('quick', [smokeTest], 'build-program'),
    projectOf('gate', ['**/*.gate.test.ts'], 'build-bundle'),
    projectOf('full', ['**/*.full.test.ts'], 'build-bundle'),
  ],
  // Starting a server can take long while other tests or programs share the cores.
  testTimeout: 120_000,
  testSequencer: '<rootDir>/test/support/jest/sequencer.mjs',
  reporters: [
    'default',
    '<rootDir>/test/support/jest/plain-summary.mjs',
    '<rootDir>/test/support/jest/passed-files.mjs',
  ],
  passWithNoTests: isResumed,
  // The extra worker uses the time that the others spend waiting for timers and the disk.
  maxWorkers: Math.min(availableParallelism() + 1, 8),
  // Each concurrent test starts a cluster and its clients. With Jest's default of five on two
  // cores, Helm's requests time out.
  maxConcurrency: Math.min(availableParallelism() + 1, 5),
  // A busy machine needs more than the default of half a second to end a worker.
  workerGracefulExitTimeout: 5000,
  workerIdleMemoryLimit: '1GB',
};
