// Reads tests.txt, and compares it with the suite and with the results of a run.
import { readFileSync } from 'node:fs';
import type { TestResult } from './suite.ts';

/** The Kubernetes release whose tests the list has. */
export const listedRelease = '1.36.4';

/** README.md explains each. Those that start with `needs-` excuse a test on simulated nodes. */
const outcomes = [
  'passes',
  'simulated',
  'needs-cgroups',
  'needs-dns',
  'needs-exec',
  'needs-exit',
  'needs-kubelet',
  'needs-logs',
  'needs-preemption',
  'needs-probe',
  'needs-proxy',
  'needs-registry',
  'needs-server',
  'needs-traffic',
] as const;

export type Outcome = (typeof outcomes)[number];
export type TestList = ReadonlyMap<string, Outcome>;

export const isExcused = (outcome: Outcome): boolean => outcome.startsWith('needs-');

/** The real nodes have no cgroups of their own, and no registry to pull from. */
export const isExcusedOnRealNodes = (outcome: Outcome): boolean =>
  outcome === 'needs-cgroups' || outcome === 'needs-registry';

export function parseTestList(text: string): TestList {
  const list = new Map<string, Outcome>();
  for (const line of text.trimEnd().split(/\r?\n/)) {
    const [, word, name = ''] = /^(\S+) +(.+)$/.exec(line) ?? [];
    const outcome = outcomes.find((known) => known === word);
    if (outcome === undefined) throw new Error(`unknown outcome: ${line}`);
    if (list.has(name)) throw new Error(`listed twice: ${name}`);
    list.set(name, outcome);
  }
  return list;
}

export const readTestList = (): TestList =>
  parseTestList(readFileSync(new URL('tests.txt', import.meta.url), 'utf8'));

/** Returns a line for each test that only the suite has, or only the list. */
export function findMismatches(list: TestList, suiteNames: readonly string[]): string[] {
  const [listed, actual] = [new Set(list.keys()), new Set(suiteNames)];
  return [
    ...[...actual.difference(listed)].map((name) => `not in tests.txt: ${name}`),
    ...[...listed.difference(actual)].map((name) => `not in the suite: ${name}`),
  ];
}

/** Returns a line for each of the tests that did not pass. A test that skips itself has not passed. */
export const findFailures = (
  names: readonly string[],
  results: ReadonlyMap<string, TestResult>,
): string[] =>
  names.flatMap((name) => {
    const { state, message } = results.get(name) ?? { state: 'no result', message: '' };
    return state === 'passed' ? [] : `${state}: ${name}\n  ${message.split('\n', 1).join('')}`;
  });
