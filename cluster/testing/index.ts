// The entry point of `frontdesk/testing`: one cluster per test file, for jest, vitest, node:test
// and frameworks with the same hooks. Test files can run in parallel.
import {
  startCluster,
  type Cluster,
  type ClusterOptions,
  type LogLine,
  type ObjectRef,
  type Stored,
  type TestFailure,
  type UnmatchedRule,
} from '../index.js';
import { keepOnFailure, readKeepOnFailureMs } from '../server/keep-on-failure.js';
import { readReportDirectory, writeTestReport } from '../server/report-file.js';
import { withFailureHook } from './failed-test.js';
import { afterLastTest, warnOnConcurrentTests, type Framework } from './framework.js';
import {
  fromAssertion,
  fromPredicate,
  poll,
  until,
  untilGone,
  withDiagnosis,
  type Wait,
} from './wait-for.js';

/** The options of {@link testCluster}. */
export interface TestClusterOptions extends ClusterOptions {
  /** Whether to reset the cluster to its initial state before each test. Default: true. */
  readonly resetBetweenTests?: boolean;
}

/** The default type of an awaited object, so that `object.status` compiles without a type. */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- a test asserts the fields that it reads
export type UntypedObject = Record<string, any>;

/** A {@link Cluster} with helpers for tests, as returned by {@link testCluster}. */
export interface TestCluster extends Cluster {
  /**
   * Creates a namespace and returns its generated name. Use it for concurrent tests, or with an
   * operator that keeps running between tests.
   */
  newNamespace(): Promise<string>;
  /**
   * Waits until the object exists and satisfies `predicate`, and returns it. The predicate runs
   * after every change, and an exception or `undefined` counts as false.
   * @param timeoutMs The time to wait, in milliseconds. Default: 4000.
   * @throws Error on timeout, showing the object, its field managers and its Events.
   * @example
   *   await cluster.until(pod, ({ metadata }) => metadata.labels?.ready === 'true');
   */
  until<T extends object = UntypedObject>(
    ref: ObjectRef,
    predicate?: (object: Stored<T>) => unknown,
    timeoutMs?: number,
  ): Promise<Stored<T>>;
  /**
   * Waits until the object exists and `assertion` neither throws nor returns false, and returns it.
   * @param timeoutMs The time to wait, in milliseconds. Default: 4000.
   * @throws Error on timeout, with the assertion's last message and the report of `until`.
   * @example
   *   await cluster.eventually(website, ({ status }) => assert.equal(status.phase, 'Ready'));
   */
  eventually<T extends object = UntypedObject>(
    ref: ObjectRef,
    assertion: (object: Stored<T>) => unknown,
    timeoutMs?: number,
  ): Promise<Stored<T>>;
  /**
   * Repeats `assertion` until it neither throws nor returns false.
   * @example
   *   await cluster.eventually(() => assert.equal(cluster.requests({ verb: 'watch' }).length, 2));
   */
  eventually(assertion: () => unknown, timeoutMs?: number): Promise<void>;
  /**
   * Waits until the object no longer exists.
   * @param timeoutMs The time to wait, in milliseconds. Default: 4000.
   * @throws Error on timeout, showing the object, its field managers and its Events.
   */
  untilGone(ref: ObjectRef, timeoutMs?: number): Promise<void>;
}

export type { Framework };

/**
 * Registers hooks that start a cluster before the file's tests and stop it afterwards. Call it
 * outside of any test, and use the result only in tests and hooks.
 * @param framework The test framework's hooks. Omit it if they are global, as in jest.
 * @throws Error if no hooks are found.
 * @example
 *   import * as vitest from 'vitest';
 *   const cluster = testCluster({ crds: 'config/crd' }, vitest);
 *   vitest.test('creates a namespace', async () => {
 *     vitest.expect(await cluster.newNamespace()).toMatch(/^test-/);
 *   });
 */
export function testCluster(
  { resetBetweenTests = true, log = printWarning, ...options }: TestClusterOptions = {},
  framework: Framework = globalThis as Framework, // Safe because the hooks are checked below.
): TestCluster {
  const { beforeEach, beforeAll = framework.before, afterAll = framework.after } = framework;
  if (beforeAll === undefined || beforeEach === undefined || afterAll === undefined) {
    throw new Error(
      "testCluster finds no test framework; name it: import * as vitest from 'vitest'; testCluster({}, vitest)",
    );
  }
  const keepMs = readKeepOnFailureMs();
  const reportDirectory = readReportDirectory();
  let started: Cluster | undefined;
  beforeAll(async () => {
    started = await startCluster({
      log,
      console: keepMs > 0,
      watchLag: process.env['FRONTDESK_WATCH_LAG'] || undefined,
      ...options,
    });
  });
  if (resetBetweenTests) {
    warnOnConcurrentTests(framework);
    // Reset before a test, not after it, so that the project's other hooks run on a clean cluster.
    beforeEach(async () => started?.reset());
  }
  const waits: Waits = new Set();
  const onFailure = async (failure: TestFailure): Promise<void> => {
    if (started === undefined) return;
    if (reportDirectory !== undefined) await writeTestReport(reportDirectory, started, failure);
    await keepOnFailure(started, { subject: JSON.stringify(failure.title), failure, keepMs });
  };
  const observesFailures = keepMs > 0 || reportDirectory !== undefined;
  const hooks = observesFailures
    ? withFailureHook(framework, keepMs + 60_000, onFailure)
    : framework;
  afterLastTest(hooks, async () => {
    // The framework's timeout ends a test without the report of its wait.
    const unfinished = [...waits];
    waits.clear();
    for (const { report } of unfinished)
      console.warn(`frontdesk: the test ended during a wait: ${await report().catch(String)}`);
    if (resetBetweenTests) failOnUnmatchedRules(started?.unmatchedRules());
  });
  afterAll(async () => {
    // Without resets, a rule can be meant for a later test.
    const unmatched = resetBetweenTests ? [] : started?.unmatchedRules();
    await started?.stop();
    failOnUnmatchedRules(unmatched);
  });
  return createLazyCluster(waits, () => {
    if (started !== undefined) return started;
    throw new Error('the cluster starts before the first test: use it in tests and in their hooks');
  });
}

/** The waits that are in progress. */
type Waits = Set<Wait<unknown>>;

function failOnUnmatchedRules(unmatched: readonly UnmatchedRule[] = []): void {
  if (unmatched.length === 0) return;
  const heading = 'these rules never matched, so no fault was tested (or set optional: true):';
  const rules = unmatched.map(({ rule }) => JSON.stringify(rule));
  const hint = 'Rules affect only clients that use HTTPS, and so not cluster.client().';
  throw new Error(`${[heading, ...rules].join('\n  ')}\n${hint}`);
}

/** Prints API warnings, which most clients discard, and rules that never matched. */
function printWarning({ message, warning, rule }: LogLine): void {
  if (rule !== undefined) console.warn(`frontdesk: ${message}: ${rule}`);
  if (warning !== undefined) console.warn(warning);
}

/** Returns a proxy that forwards to the cluster once it has started, and adds the test helpers. */
function createLazyCluster(waits: Waits, cluster: () => Cluster): TestCluster {
  const track = async <T>(start: (running: Cluster) => Wait<T>): Promise<T> => {
    const wait = start(cluster());
    waits.add(wait);
    return wait.result.finally(() => waits.delete(wait));
  };
  const eventually = (
    ...args: [ObjectRef, (object: never) => unknown, number?] | [() => unknown, number?]
  ): Promise<unknown> => {
    const [refOrAssertion, assertionOrTimeoutMs, timeoutMs] = args;
    if (typeof refOrAssertion === 'function' && typeof assertionOrTimeoutMs !== 'function')
      return track((running) => poll(running, refOrAssertion, assertionOrTimeoutMs));
    if (typeof refOrAssertion === 'function' || typeof assertionOrTimeoutMs !== 'function')
      return Promise.reject(
        new Error('expected eventually(ref, assertion) or eventually(assertion)'),
      );
    return track((running) =>
      until<never>(running, refOrAssertion, fromAssertion(assertionOrTimeoutMs), timeoutMs),
    );
  };
  const helpers: Pick<
    TestCluster,
    'newNamespace' | 'until' | 'eventually' | 'untilGone' | 'settled'
  > = {
    newNamespace: async () => {
      const namespace = {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { generateName: 'test-' },
      };
      return (await cluster().client().create(namespace)).metadata.name;
    },
    until: (ref, predicate, timeoutMs) =>
      track((running) => until(running, ref, fromPredicate(predicate), timeoutMs)),
    // Safe because the function implements both overloads.
    eventually: eventually as TestCluster['eventually'],
    untilGone: (ref, timeoutMs) => track((running) => untilGone(running, ref, timeoutMs)),
    settled: (options) =>
      track((running) => ({
        result: running.settled(options),
        report: () => withDiagnosis(running, 'the cluster has not settled'),
      })),
  };
  return new Proxy(helpers, {
    get(_, name) {
      if (name in helpers) return Reflect.get(helpers, name) as unknown;
      const member = Reflect.get(cluster(), name) as unknown;
      return typeof member === 'function' ? (member.bind(cluster()) as unknown) : member;
    },
  }) as TestCluster; // Safe because the proxy forwards all other members to the cluster.
}
