// A process that runs tests of one file on request, with at most one mutant switched on. It keeps
// its modules between requests. test-process.mjs defines the messages.
import fc from 'fast-check';
import { fromRoot, root } from '../../scripts/project.mjs';
import runFile from '../support/jest/native-runner.mjs';
import { readCostMs, startWatchdog } from './watchdog.mjs';

/** The watchdog replaces Jest's timeouts. */
const noTimeoutMs = 2 ** 30;
const maxSetupMs = 20_000;
const maxUnmeasuredTestMs = 120_000;
const globalConfig = { maxConcurrency: 1, noStackTrace: true, updateSnapshot: 'none' };
const projectConfig = {
  rootDir: root,
  injectGlobals: true,
  fakeTimers: {},
  setupFilesAfterEnv: [],
  snapshotSerializers: [],
  testMatch: [],
  transform: [],
};

// Nothing reads a counterexample, so there is no need to shrink it.
fc.configureGlobal({ ...fc.readConfigureGlobal(), endOnFailure: true });

const setLimit = startWatchdog();
const hits = new Uint32Array(Number(process.argv[2]));
const active = { id: -1, maxHits: 0 };

globalThis.isMutantActive = (id) => {
  hits[id]++;
  if (id !== active.id) return false;
  if (hits[id] > active.maxHits) throw new Error('the mutant reached its hit limit');
  return true;
};

/** Returns how often each switch was reached since the last call. */
function takeHits() {
  const counts = new Map();
  hits.forEach((count, id) => count > 0 && counts.set(id, count));
  hits.fill(0);
  return counts;
}

const listTests = (block) =>
  block.children.flatMap((child) => (child.type === 'test' ? [child] : listTests(child)));

/** Removes the other tests, and the blocks that become empty, so that their hooks do not run. */
function keepTests(block, isKept) {
  block.children = block.children.filter((child) =>
    child.type === 'test' ? isKept(child) : keepTests(child, isKept),
  );
  return block.children.length > 0;
}

/** @param {import('./test-process.mjs').Request} request */
async function run({ file, limitsMs, mutant }) {
  const report = { outcome: 'passed', tests: [], loadHits: new Map(), hookHits: new Map() };
  const isMeasuring = limitsMs === undefined;
  const indexes = new Map();
  let startMs = 0;

  const handlers = {
    run_start(_event, state) {
      state.testTimeout = noTimeoutMs;
      listTests(state.rootDescribeBlock).forEach((test, index) => indexes.set(test, index));
      if (isMeasuring) report.loadHits = takeHits();
      else keepTests(state.rootDescribeBlock, (test) => limitsMs.has(indexes.get(test)));
    },
    test_start({ test }) {
      if (report.outcome !== 'passed') test.mode = 'skip';
    },
    test_started({ test }) {
      test.timeout = noTimeoutMs;
      process.send({ started: indexes.get(test) });
      if (isMeasuring) for (const [id, count] of takeHits()) report.hookHits.set(id, count);
      setLimit(limitsMs?.get(indexes.get(test)) ?? maxUnmeasuredTestMs);
      startMs = readCostMs();
    },
    test_done({ test }) {
      setLimit(maxSetupMs);
      if (test.errors.length > 0) report.outcome = 'failed';
      // Jest would spend more time on formatting the errors than the test took.
      if (!isMeasuring) return void (test.errors = []);
      const costMs = readCostMs() - startMs;
      report.tests.push({
        file,
        index: indexes.get(test),
        name: test.name,
        costMs,
        hits: takeHits(),
      });
    },
  };
  const handleTestEvent = (event, state) => handlers[event.name]?.(event, state);

  hits.fill(0);
  Object.assign(active, mutant);
  setLimit(maxSetupMs);
  const environment = { global: globalThis, handleTestEvent };
  const result = await runFile(globalConfig, projectConfig, environment, undefined, fromRoot(file));
  if (result.testExecError) report.outcome = 'failed';
  if (hits[active.id] > active.maxHits) report.outcome = 'timeout';
  active.id = -1;
  setLimit(Infinity);
  return { ...report, error: result.failureMessage, rssBytes: process.memoryUsage.rss() };
}

process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
process.on('message', (request) => {
  run(request).then(
    (report) => process.send({ report }),
    // Node.js never again evaluates a module that has thrown, so this process is of no more use.
    (error) => process.send({ error: String(error?.stack) }, () => process.exit(1)),
  );
});
