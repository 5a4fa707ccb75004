// A pattern in the annotation `frontdesk.test/ignore` is malformed or names an unknown rule. That
// is only a warning, because a later release may know the rule.
import type { Rule } from '../rule.ts';
import { readIgnoreAnnotation } from '../shared/ignore-annotation.ts';

export const invalidIgnoreRule: Rule = {
  name: 'invalid-ignore',
  severity: 'warning',
  summary: 'The annotation `frontdesk.test/ignore` has an invalid pattern.',
  example: 'The annotation `frontdesk.test/ignore` has `drain-bloked`.',
  fix: 'Correct the name.',
  checks: {
    object: ({ object }, run) => readIgnoreAnnotation(object, run.ignorableNames).problems,
  },
};
