// The assumptions under which a problem that only the second installation has says nothing about
// the chart. Such a problem does not become a note. "Not checked" has a line for its reason.
import type { Assumption } from '../../live/assumptions.ts';
import { deliberateFailure } from '../../repository/helm/helm-output.ts';
import { unusedBehaviorRule } from '../rules/installation/unused-behavior-rule.ts';
import type { RuleProblem } from '../rules/rule.ts';
import type { UserInput } from './user-input.ts';

/** Matches the server's error for a name that is too long. */
const lengthLimitError = /no more than \d+ (characters|bytes)/;

/**
 * Matches a name that a template has cut off at 63 characters, or 62 without a trailing hyphen. The
 * name must contain a hyphen, which tells it from an image's digest.
 */
const truncatedName = /(?=[a-z\d]*-)[a-z\d-]{62}/;

export const assumptions: readonly Assumption<RuleProblem, UserInput>[] = [
  {
    name: 'behaviors-name-first-installation',
    explain: ({ rule }) =>
      rule === unusedBehaviorRule && '--pod-behavior-file has the first name or namespace',
  },
  {
    name: 'name-too-long',
    explain: ({ object, target, evidence }) => {
      const text = [object?.name, target?.name, evidence].join(' ');
      return (lengthLimitError.test(text) || truncatedName.test(text)) && 'a name becomes too long';
    },
  },
  {
    name: 'template-rejects-name',
    explain: ({ evidence }) =>
      evidence?.includes(deliberateFailure) && 'a template rejects that on purpose',
  },
  {
    name: 'input-names-first-installation',
    // The user's values and -f manifests are the same in both installations. A value such as
    // `existingSecret: shop-db` may fit only the release `shop`. A symptom cannot be traced to one
    // value, so any mention of the first name or namespace downgrades it.
    explain: (problem, userInput) =>
      (problem.rule.isSymptom ? userInput.namesFirstInstallation : userInput.explains(problem)) &&
      'your values or -f have the first name or namespace',
  },
];
