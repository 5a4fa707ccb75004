// A Jest `testRunner` that runs jest-circus in the worker's own context and loads test files with
// Node's `import()`. By default Jest loads every module again, in a new VM context for each file,
// which takes longer than most tests do. Here the files of a worker share modules and optimized
// code. Timeouts, hooks, reporters and the handling of uncaught errors are still Jest's own.
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ModernFakeTimers } from '@jest/fake-timers';
import * as fc from 'fast-check';
import runWithCircus from 'jest-circus/runner';
import { ModuleMocker } from 'jest-mock';
import { runCleanups } from '../cleanup.ts';
import { seed } from '../seeds.ts';
import { holdOutput } from './hold-output.mjs';
import { requireAssertions } from './require-assertions.mjs';
import { skipAfterTimeout } from './skip-after-timeout.mjs';

const require = createRequire(import.meta.url);

// Without a seed, a property-based test could fail a change that has nothing to do with it.
fc.configureGlobal({ seed });

// Each entry point of jest-circus has its own copy of the code, and the first to load provides the
// event handlers. That must be the one that runs the tests, or uncaught errors are not attributed.
require(join(require.resolve('jest-circus'), '..', 'jestAdapterInit.js'));
const { getState, resetState } = require('jest-circus');
const eventHandlers = globalThis[Symbol.for('EVENT_HANDLERS')];
const builtInHandlerCount = eventHandlers.length;

const importCounts = new Map();

/** Mutation testing repeats a file, which Node.js evaluates again only under a new URL. */
function importTestFile(path) {
  const url = pathToFileURL(path);
  const count = importCounts.get(path) ?? 0;
  importCounts.set(path, count + 1);
  if (count > 0) url.search = String(count);
  return import(url.href);
}

/** The part of Jest's module runtime that jest-circus calls. */
const nativeRuntime = {
  requireInternalModule: require,
  requireModule: require,
  unstable_shouldLoadAsEsm: () => true,
  unstable_importModule: importTestFile,
  setGlobalsForRuntime({ afterEach, expect }) {
    afterEach(runCleanups);
    eventHandlers.push(requireAssertions(expect), skipAfterTimeout());
  },
  enterTestCode() {},
  leaveTestCode() {},
};

let circusState = {};
const nativeEnvironment = {
  global: globalThis,
  handleTestEvent: (_event, state) => void (circusState = state),
};

export default async function runFile(globalConfig, config, environment, _runtime, path, send) {
  const mocker = new ModuleMocker(globalThis);
  const timers = new ModernFakeTimers({ config, global: globalThis });
  const restoreProcess = saveProcessState();
  // Jest raises the limit, which slows down every error that the server creates.
  Error.stackTraceLimit = 15;
  globalThis.console = environment.global.console;
  globalThis.jest = createJestObject(mocker, timers);
  if (environment.handleTestEvent) eventHandlers.push(environment.handleTestEvent);
  const releaseOutput = globalConfig.silent ? holdOutput() : () => '';
  let result;
  try {
    result = await runWithCircus.default(
      globalConfig,
      config,
      nativeEnvironment,
      nativeRuntime,
      path,
      send,
    );
    return result;
  } finally {
    resetCircus();
    timers.dispose();
    mocker.restoreAllMocks();
    restoreProcess();
    const output = releaseOutput();
    if (result === undefined) process.stderr.write(output);
    else if (result.failureMessage && output !== '')
      result.failureMessage += `\n  The file printed:\n\n${output}`;
  }
}

/** jest-circus expects its state and event handlers to be discarded with each file's VM context. */
function resetCircus() {
  eventHandlers.length = builtInHandlerCount;
  resetState();
  Object.assign(circusState, getState());
}

/** Module mocks are missing, because they need Jest's module loader. */
const createJestObject = (mocker, timers) => ({
  fn: mocker.fn.bind(mocker),
  spyOn: mocker.spyOn.bind(mocker),
  replaceProperty: mocker.replaceProperty.bind(mocker),
  restoreAllMocks: mocker.restoreAllMocks.bind(mocker),
  useFakeTimers: timers.useFakeTimers.bind(timers),
  useRealTimers: timers.useRealTimers.bind(timers),
  advanceTimersByTime: timers.advanceTimersByTime.bind(timers),
  advanceTimersByTimeAsync: timers.advanceTimersByTimeAsync.bind(timers),
});

/** Returns a function that undoes a file's changes, so that they do not reach the next file. */
function saveProcessState() {
  const { console } = globalThis;
  const { env } = process;
  const variables = { ...env };
  const directory = process.cwd();
  return () => {
    globalThis.console = console;
    process.env = env;
    for (const name of Object.keys(env)) if (!(name in variables)) delete env[name];
    Object.assign(env, variables);
    process.chdir(directory);
  };
}
