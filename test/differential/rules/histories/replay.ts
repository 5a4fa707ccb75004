// Compares frontdesk's answers in a history with those of kube-apiserver.
import assert from 'node:assert/strict';
import { digestOfCases, readRecordings, unpackAnswers } from '../answers.ts';
import { appliesTo, subtract } from '../known-differences.ts';
import { knownDifferences } from './known-differences.ts';
import { observeOurServer } from './servers.ts';

/** Returns the cases that differ in an unknown way, with the lines that only one server has. */
export function findDifferences({ title }, realAnswers, cases, { minor, onSkipped }) {
  const entries = knownDifferences.filter((entry) => appliesTo(entry, minor));
  const divergedContexts = new Set();
  const hasEarlierLine = (index, pattern) =>
    realAnswers
      .filter((_, other) => other < index && cases[other].context === cases[index].context)
      .some((lines) => lines.some((line) => pattern.test(line)));
  return cases.flatMap(({ input, lines, context }, index) => {
    if (divergedContexts.has(context)) {
      onSkipped?.(index);
      return [];
    }
    const subject = `${title}: ${input}`;
    const realLines = realAnswers[index] ?? [];
    const known = entries
      .filter((entry) => entry.input.test(subject))
      .filter((entry) => entry.context?.test(context) ?? true)
      .filter(({ earlier }) => earlier === undefined || hasEarlierLine(index, earlier))
      .filter(({ when }) => when === undefined || realLines.some((line) => when.test(line)))
      .filter(({ unless }) => !realLines.some((line) => unless?.test(line)));
    const isUnknownIn = (side) => (line) => !known.some((entry) => entry[side]?.test(line));
    const onlyReal = subtract(realLines, lines).filter(isUnknownIn('real'));
    const onlyOurs = subtract(lines, realLines).filter(isUnknownIn('ours'));
    const differing = [...subtract(realLines, lines), ...subtract(lines, realLines)];
    if (known.some(({ diverges }) => differing.some((line) => diverges?.test(line))))
      divergedContexts.add(context);
    return onlyReal.length + onlyOurs.length === 0 ? [] : [{ input, onlyReal, onlyOurs, context }];
  });
}

/** Compares a history, or its first `maxCases` cases, with its recording. */
export async function replayHistory(topic, maxCases) {
  const { digest, minor, ...packed } = readRecordings(topic.file)[topic.title];
  const answers = unpackAnswers(packed);
  const compare = (cases) => findDifferences(topic, answers, cases, { minor });
  const cases = await observeOurServer(topic, { minor, maxCases, compare });
  if (maxCases === undefined)
    assert.equal(digestOfCases(cases), digest, 'the requests have changed, so run record.ts');
  return compare(cases);
}
