// A process that runs tests of one file on request, with the given mutants switched on. It keeps
// its modules between requests. test-process.mjs defines the messages.
import childProcess from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import * as fc from 'fast-check';
import { fromRoot, root } from '../../scripts/project.mjs';
import runFile from '../support/jest/native-runner.mjs';
import { readCostMs, readDelayMs, startWatchdog } from './watchdog.mjs';

/** The watchdog replaces Jest's timeouts. */
const noTimeoutMs = 2 ** 30;
const maxSetupCpuMs = 20_000;
const maxSetupIdleMs = 4000;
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

const endProcess = () => process.kill(process.pid, 'SIGKILL');
let onIdle = endProcess;
const setLimit = startWatchdog(() => onIdle());

/** Lets a test fail when it waits for too long, which is much cheaper than a new process. */
const failWhenIdle = (testFn, onTimeout) => () =>
  new Promise((resolve, reject) => {
    onIdle = () => {
      onTimeout();
      reject(new Error('the test hangs'));
    };
    Promise.resolve(testFn()).then(resolve, reject);
  }).finally(() => (onIdle = endProcess));

const hits = new Uint32Array(Number(process.argv[2]));
const switches = new Uint8Array(hits.length);
const staticIds = new Set();
let hitLimit = Infinity;

globalThis.isModuleLoading = false;
globalThis.isMutantActive = (id) => {
  hits[id]++;
  if (globalThis.isModuleLoading) staticIds.add(id);
  if (switches[id] === 0) return false;
  if (hits[id] > hitLimit) throw new Error('the mutant reached its hit limit');
  return true;
};

// A test that starts a program is left out. The program has no mutants, the watchdog cannot measure
// it, and it would outlive this process. Files may still look for programs while they load.
const programs = { areRefused: false, refusedCount: 0 };
for (const [owner, name] of [
  [childProcess.ChildProcess.prototype, 'spawn'],
  [childProcess, 'spawnSync'],
  [childProcess, 'execSync'],
  [childProcess, 'execFileSync'],
]) {
  owner[name] = new Proxy(owner[name], {
    apply(...args) {
      if (!programs.areRefused) return Reflect.apply(...args);
      programs.refusedCount++;
      throw new Error('mutation tests start no programs');
    },
  });
}
syncBuiltinESMExports();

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
async function run(request) {
  const { file, limitsMs, firstIndex = 0, lastIndex = Infinity, maxTestMs } = request;
  const { ids = [], maxHits = Infinity, limitFactor = 1 } = request;
  const isSelected = (index) => limitsMs?.has(index) ?? (index >= firstIndex && index <= lastIndex);
  const setSetupLimit = () => setLimit(limitFactor * maxSetupCpuMs, limitFactor * maxSetupIdleMs);
  const isMeasuring = ids.length === 0;
  const report = { outcome: 'passed', tests: [] };
  const indexes = new Map();
  /** Hits outside of tests, as in `beforeAll`, count for each later test. */
  const setupHits = new Map();
  let refusedInSetupCount = 0;
  let startMs = 0;
  let startDelayMs = 0;

  function onTimeout() {
    report.outcome = 'timeout';
    setSetupLimit();
  }

  const handlers = {
    run_start(_event, state) {
      state.testTimeout = noTimeoutMs;
      listTests(state.rootDescribeBlock).forEach((test, index) => indexes.set(test, index));
      keepTests(state.rootDescribeBlock, (test) => isSelected(indexes.get(test)));
      programs.areRefused = true;
      startDelayMs = readDelayMs();
    },
    hook_start({ hook }) {
      hook.timeout = noTimeoutMs;
    },
    test_start({ test }) {
      if (report.outcome !== 'passed') test.mode = 'skip';
    },
    test_started({ test }) {
      test.timeout = noTimeoutMs;
      const takesCallback = test.fn.length > 0;
      if (!takesCallback) test.fn = failWhenIdle(test.fn, onTimeout);
      process.send({ started: indexes.get(test) });
      if (isMeasuring) for (const [id, count] of takeHits()) setupHits.set(id, count);
      refusedInSetupCount = programs.refusedCount;
      setLimit(limitFactor * (limitsMs?.get(indexes.get(test)) ?? maxTestMs));
      startMs = readCostMs();
    },
    test_done({ test }) {
      setSetupLimit();
      const hasFailed = test.errors.length > 0;
      if (hasFailed && programs.refusedCount === 0 && report.outcome === 'passed')
        report.outcome = 'failed';
      programs.refusedCount = refusedInSetupCount;
      // Jest would spend more time on formatting the errors than the test took.
      if (!isMeasuring) test.errors = [];
      if (!isMeasuring || hasFailed) return;
      report.tests.push({
        file,
        index: indexes.get(test),
        name: test.name,
        costMs: readCostMs() - startMs,
        hits: new Map([...setupHits, ...takeHits()]),
      });
    },
  };
  const handleTestEvent = (event, state) => handlers[event.name]?.(event, state);

  hits.fill(0);
  for (const id of ids) switches[id] = 1;
  hitLimit = maxHits;
  Object.assign(programs, { areRefused: false, refusedCount: 0 });
  setSetupLimit();
  const environment = { global: globalThis, handleTestEvent };
  const result = await runFile(globalConfig, projectConfig, environment, undefined, fromRoot(file));
  if (result.testExecError && programs.refusedCount === 0) report.outcome = 'failed';
  if (report.outcome === 'failed' && ids.some((id) => hits[id] > maxHits))
    report.outcome = 'timeout';
  switches.fill(0);
  setLimit(Infinity);
  return {
    ...report,
    error: result.failureMessage,
    reachedIds: ids.filter((id) => hits[id] > 0),
    staticIds,
    delayMs: readDelayMs() - startDelayMs,
    rssBytes: process.memoryUsage.rss(),
  };
}

process.on('disconnect', endProcess);
process.on('message', (request) => {
  run(request).then(
    (report) => process.send({ report }),
    // Node.js never again evaluates a module that has thrown, so this process is of no more use.
    // No delay causes such an error.
    (error) => process.send({ error: String(error?.stack), delayMs: 0 }, () => process.exit(1)),
  );
});
