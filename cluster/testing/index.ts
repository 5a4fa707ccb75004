// The entry point of `frontdesk/testing`: one cluster per test file, for jest, vitest, node:test
// and frameworks with the same hooks. Test files can run in parallel.
import {
  startCluster,
  type Cluster,
  type ClusterOptions,
  type LogLine,
  type TestFailure,
  type UnmatchedRule,
} from '../index.ts';
import { KubeconfigFile } from '../server/certs/kubeconfig-file.ts';
import { printWarning } from '../server/print-warning.ts';
import { keepOnFailure, readKeepOnFailureMs } from '../server/keep-on-failure.ts';
import { readReportDirectory, writeTestReport } from '../server/report-file.ts';
import { createWaits, withDiagnosis, type Wait } from '../test-controls/wait-for.ts';
import { withFailureHook } from './failed-test.ts';
import { addHook, trackTests, type Framework } from './framework.ts';
import { isolateEnvironment, redirectEnvironment } from './redirect-environment.ts';

/** The options of {@link testCluster}. */
export interface TestClusterOptions extends ClusterOptions {
  /** Whether to reset the cluster to its initial state before each test that starts alone. Default: true. */
  readonly resetBetweenTests?: boolean;
}

/** A {@link Cluster} with helpers for tests, as returned by {@link testCluster}. */
export interface TestCluster extends Cluster {
  /**
   * Creates a namespace and returns its generated name. Use it for concurrent tests, or with an
   * operator that keeps running between tests.
   */
  newNamespace(): Promise<string>;
}

export type { Framework };
export type { UntypedObject } from '../test-controls/wait-types.ts';

/** The default timeout of a hook is five seconds in jest and two in mocha, which a busy machine exceeds. */
const startTimeoutMs = 120_000;

/**
 * Registers hooks that start a cluster before the file's tests and stop it afterwards. Call it
 * outside of any test, and use the result only in tests and hooks. From the call on, `KUBECONFIG`
 * names this cluster while it runs, and no cluster otherwise. A client that `connect()` has created
 * from the environment before the call fails from then on.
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
  { resetBetweenTests = true, log = printAllWarnings, ...options }: TestClusterOptions = {},
  framework: Framework = globalThis as Framework, // Safe because the hooks are checked below.
): TestCluster {
  const { beforeEach, beforeAll = framework.before, afterAll = framework.after } = framework;
  if (beforeAll === undefined || beforeEach === undefined || afterAll === undefined) {
    throw new Error(
      'testCluster finds no test framework; pass it as the second argument:\n' +
        "  import * as test from 'node:test'; testCluster({}, test)\n" +
        "  import * as vitest from 'vitest'; testCluster({}, vitest)",
    );
  }
  const keepMs = readKeepOnFailureMs();
  const reportDirectory = readReportDirectory();
  isolateEnvironment();
  let started: Cluster | undefined;
  // A file of its own keeps kubectl's cache out of a data directory.
  const kubeconfigFile = new KubeconfigFile(() => started?.kubeconfig ?? '');
  let endRedirection: (() => void) | undefined;
  addHook(beforeAll, startTimeoutMs, async () => {
    started = await startCluster({
      log,
      console: keepMs > 0,
      watchLag: process.env['FRONTDESK_WATCH_LAG'] || undefined,
      ...options,
    });
    endRedirection = redirectEnvironment(kubeconfigFile.path);
  });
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
  // Reset before a test, not after it, so that the project's other hooks run on a clean cluster.
  const beforeFirstTest = async (): Promise<void> => {
    if (resetBetweenTests) await started?.reset();
  };
  trackTests(hooks, beforeFirstTest, async () => {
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
    endRedirection?.();
    kubeconfigFile.remove();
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
  const rules = unmatched.flatMap(({ rule, nearMatches = [] }) => [
    JSON.stringify(rule),
    ...nearMatches.map((line) => `  nearly matched: ${line}`),
  ]);
  const hint = 'Rules affect only clients that use HTTPS, and so not cluster.client().';
  throw new Error(`${[heading, ...rules].join('\n  ')}\n${hint}`);
}

/** Prints API warnings, which most clients discard, in addition to what `startCluster` prints. */
function printAllWarnings(line: LogLine): void {
  printWarning(line);
  const { warning } = line;
  if (warning !== undefined) console.warn(warning);
}

/** Returns a proxy that forwards to the cluster once it has started, and adds the test helpers. */
function createLazyCluster(waits: Waits, cluster: () => Cluster): TestCluster {
  const track = async <T>(start: (running: Cluster) => Wait<T>): Promise<T> => {
    const wait = start(cluster());
    waits.add(wait);
    return wait.result.finally(() => waits.delete(wait));
  };
  const helpers: Pick<
    TestCluster,
    'newNamespace' | 'until' | 'eventually' | 'untilGone' | 'settled'
  > = {
    ...createWaits(track),
    newNamespace: async () => {
      const namespace = {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { generateName: 'test-' },
      };
      return (await cluster().client().create(namespace)).metadata.name;
    },
    settled: (options) =>
      track((running) => ({
        result: running.settled(options),
        report: () => withDiagnosis(running, 'the cluster has not settled'),
      })),
  };
  return new Proxy(helpers, {
    get(_, name) {
      // `await` reads this member, to find out whether the value is a promise.
      if (name === 'then') return undefined;
      if (name in helpers) return Reflect.get(helpers, name) as unknown;
      const member = Reflect.get(cluster(), name) as unknown;
      return typeof member === 'function' ? (member.bind(cluster()) as unknown) : member;
    },
  }) as TestCluster; // Safe because the proxy forwards all other members to the cluster.
}
