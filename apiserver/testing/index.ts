// frontdesk/testing: a cluster for the tests of a file, under jest, vitest, node:test and whatever else has their hooks. Each
// file has a cluster of its own, so files may run side by side. docs/testing.md shows it at work.
import {
  startCluster,
  type Cluster,
  type ClusterOptions,
  type LogLine,
  type ObjectRef,
  type Stored,
} from '../index.js';
import { noticeSideBySide, type Framework } from './framework.js';
import { until, untilGone } from './wait-for.js';

export interface TestClusterOptions extends ClusterOptions {
  /** Unless false, each test finds the cluster as it was when it had started. */
  readonly resetBetweenTests?: boolean;
}

export interface TestCluster extends Cluster {
  /** A namespace for one test: its name. For tests that run side by side, or beside an operator that is not started anew. */
  newNamespace(): Promise<string>;
  /**
   * Waits until the object is there and `isSo` says yes to it, which is asked again after every change; an error that it throws is a
   * no, too. After `withinMs` (4000) it rejects and tells what the object is like, who wrote it, and its events.
   */
  until<T extends object>(
    ref: ObjectRef,
    isSo?: (object: Stored<T>) => unknown,
    withinMs?: number,
  ): Promise<Stored<T>>;
  untilGone(ref: ObjectRef, withinMs?: number): Promise<void>;
}

export type { Framework };

/** To be called beside the tests, not in one. Hooks that are global, as jest's are, need no `framework`. */
export function testCluster(
  { resetBetweenTests = true, log = printWarning, ...options }: TestClusterOptions = {},
  framework: Framework = globalThis as Framework, // as: whether it is one is looked at next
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
    noticeSideBySide(framework);
    // Before a test, not after: hooks that other files of the project add then run on a cluster that is as new.
    beforeEach(async () => started?.reset());
  }
  afterAll(async () => started?.stop());
  return onceThere(() => {
    if (started !== undefined) return started;
    throw new Error('the cluster starts before the first test: use it in tests and in their hooks');
  });
}

/** Most clients show them to nobody. */
function printWarning({ warning }: LogLine): void {
  if (warning !== undefined) console.warn(warning);
}

/** The cluster that is there later, by all its names, and what tests need beside. */
function onceThere(cluster: () => Cluster): TestCluster {
  const ofTests: Pick<TestCluster, 'newNamespace' | 'until' | 'untilGone'> = {
    newNamespace: async () => {
      const namespace = {
        apiVersion: 'v1',
        kind: 'Namespace',
        metadata: { generateName: 'test-' },
      };
      return (await cluster().client().create(namespace)).metadata.name;
    },
    until: (ref, isSo, withinMs) => until(cluster().client(), ref, isSo, withinMs),
    untilGone: (ref, withinMs) => untilGone(cluster().client(), ref, withinMs),
  };
  return new Proxy(ofTests, {
    get(_, name) {
      if (name in ofTests) return Reflect.get(ofTests, name) as unknown;
      const member = Reflect.get(cluster(), name) as unknown;
      return typeof member === 'function' ? (member.bind(cluster()) as unknown) : member;
    },
  }) as TestCluster; // as: the cluster has what `ofTests` has not
}
