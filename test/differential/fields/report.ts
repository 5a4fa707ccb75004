// Counts how often the two servers agree, for each part of the cases and each aspect.
import assert from 'node:assert/strict';
import { describeCase, isCoreKind } from './cases.ts';
import { explainDifference } from './known-difference-matching.ts';
import { aspects, comparableAspects, findDifferences } from './responses.ts';

export const groupOf = ({ part, base }) =>
  part !== 'one field' ? part : isCoreKind(base.kind) ? 'Pod, Service, ConfigMap' : 'other kinds';

const hasPanicked = ({ code, text }) => code[0] === '500' && /\bpanic\b/.test(text.join());

/** Rounds down, so that 100% means no difference at all. */
const percent = (share) => `${Math.floor(share * 10_000) / 100}%`;

export class Report {
  /** Each has `group`, `name`, `aspect`, `onlyReal`, `onlyOurs` and, if it is listed, `reason`. */
  differences = [];
  /** The reasons of the known differences that do not explain their own example. */
  unused = [];
  /** The cases in which kube-apiserver panicked, or a listed bug changed its verdict or result. */
  withoutVerdict = [];
  caseCount = 0;
  /** For each group, the number of cases in which each aspect was compared. */
  #counts = new Map();
  #known;

  /** Takes the known differences of the release. */
  constructor(known) {
    this.#known = known;
  }

  add(testCase, real, ours) {
    this.caseCount++;
    if (hasPanicked(real)) {
      const name = describeCase(testCase);
      assert(Number(ours.code[0]) < 500, `frontdesk also fails on ${name}: ${ours.text.join()}`);
      // To accept what kube-apiserver cannot store is a difference, which must be listed.
      if (Number(ours.code[0]) >= 400) {
        this.withoutVerdict.push(`${name}: panic`);
        return;
      }
    }
    const group = groupOf(testCase);
    const counts = this.#counts.get(group) ?? {};
    this.#counts.set(group, counts);
    for (const aspect of comparableAspects(real, ours)) counts[aspect] = (counts[aspect] ?? 0) + 1;
    for (const difference of findDifferences(real, ours)) {
      const name = describeCase(testCase);
      const reason = explainDifference(this.#known, testCase, real, ours, difference)[0]?.reason;
      const errors = difference.aspect === 'verdict' ? [...real.text, ...ours.text] : undefined;
      this.differences.push({ group, name, ...difference, errors, reason });
      if (reason !== undefined && ['verdict', 'result'].includes(difference.aspect))
        this.withoutVerdict.push(`${name}: ${reason}`);
    }
  }

  get unlisted() {
    return this.differences.filter(({ reason }) => reason === undefined);
  }

  /** Returns the share of a group's cases that have none of the differences in an aspect. */
  agreement(group, aspect, differences = this.unlisted) {
    const found = differences.filter((it) => it.group === group && it.aspect === aspect);
    return 1 - found.length / (this.#counts.get(group)[aspect] ?? 1);
  }

  /**
   * Returns a group's unlisted differences in an aspect if they are more than `maxShare` of its cases
   * by over three standard deviations, and otherwise none. Without that margin, two differences in
   * a small group would fail some seeds.
   */
  excessDifferences(group, aspect, maxShare) {
    const found = this.unlisted.filter((it) => it.group === group && it.aspect === aspect);
    const expected = maxShare * this.#counts.get(group)[aspect];
    return found.length <= expected + 3 * Math.sqrt(expected) ? [] : found;
  }

  /** Each figure leaves out the listed differences, and the one in parentheses counts them. */
  format() {
    const lines = [...this.#counts].flatMap(([group, { verdict: count }]) => [
      `${group}: ${count} cases`,
      ...aspects.map((aspect) => {
        const withListed = percent(this.agreement(group, aspect, this.differences));
        return `  ${aspect.padEnd(9)}${percent(this.agreement(group, aspect))} (${withListed})`;
      }),
    ]);
    return [...lines, `no verdict: ${this.withoutVerdict.length} of ${this.caseCount} cases`].join(
      '\n',
    );
  }
}
