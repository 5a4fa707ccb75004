// The entry point of `frontdesk/testing`: one cluster per test file, for jest, vitest, node:test
// and frameworks with the same hooks. Test files can run in parallel.
import {
  startCluster,
  type Cluster,
  type ClusterOptions,
  type LogLine,
  type ObjectRef,
  type Stored,
} from '../index.js';
import { warnOnConcurrentTests, type Framework } from './framework.js';
import { until, untilGone } from './wait-for.js';

/** The options of {@link testCluster}. */
export interface TestClusterOptions extends ClusterOptions {
  /** Whether to reset the cluster to its initial state before each test. Default: true. */
  readonly resetBetweenTests?: boolean;
}

/** A {@link Cluster} with helpers for tests, as returned by {@link testCluster}. */
export interface TestCluster extends Cluster {
  /**
   * Creates a namespace and returns its generated name. Use it for concurrent tests, or with an
   * operator that keeps running between tests.
   */
  newNamespace(): Promise<string>;
  /**
   * Waits until the object exists and satisfies `predicate`, and returns it. The predicate runs
   * after every change, and an exception counts as false.
   * @param timeoutMs The time to wait, in milliseconds. Default: 4000.
   * @throws Error on timeout, showing the object, its field managers and its Events.
   * @example
   *   await cluster.until(pod, ({ metadata }) => metadata.labels?.ready === 'true');
   */
  until<T extends object>(
    ref: ObjectRef,
    predicate?: (object: Stored<T>) => unknown,
    timeoutMs?: number,
  ): Promise<Stored<T>>;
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
  let started: Cluster | undefined;
  beforeAll(async () => {
    started = await startCluster({ log, ...options });
  });
  if (resetBetweenTests) {
    warnOnConcurrentTests(framework);
    // Reset before a test, not after it, so that the project's other hooks run on a clean cluster.
    beforeEach(async () => started?.reset());
  }
  afterAll(async () => started?.stop());
  return createLazyCluster(() => {
    if (started !== undefined) return started;
    throw new Error('the cluster starts before the first test: use it in tests and in their hooks');
  });
}

/** Prints API warnings, which most clients discard. */
function printWarning({ warning }: LogLine): void {
  if (warning !== undefined) console.warn(warning);
}

/** Returns a proxy that forwards to the cluster once it has started, and adds the test helpers. */
function createLazyCluster(cluster: () => Cluster): TestCluster {
  const helpers: Pick<TestCluster, 'newNamespace' | 'until' | 'untilGone'> = {
    newNamespace: async () => {
      const namespace = {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { generateName: 'test-' },
      };
      return (await cluster().client().create(namespace)).metadata.name;
    },
    until: (ref, predicate, timeoutMs) => until(cluster().client(), ref, predicate, timeoutMs),
    untilGone: (ref, timeoutMs) => untilGone(cluster().client(), ref, timeoutMs),
  };
  return new Proxy(helpers, {
    get(_, name) {
      if (name in helpers) return Reflect.get(helpers, name) as unknown;
      const member = Reflect.get(cluster(), name) as unknown;
      return typeof member === 'function' ? (member.bind(cluster()) as unknown) : member;
    },
  }) as TestCluster; // Safe because the proxy forwards all other members to the cluster.
}
