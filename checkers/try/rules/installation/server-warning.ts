// The rule `server-warning` of `frontdesk try`: the server has accepted a write to the object under
// test (the `Subject`), but with a Warning header, as for a duplicate environment variable. If the
// warning is only a deprecation, ../assumptions.ts reduces the problem to a note.
// https://kubernetes.io/blog/2020/09/03/warnings/
import type { Subject } from '../../snapshot/subject.js';
import type { RuleProblem } from '../rule.js';

/** A Warning header has only text, and Kubernetes words its deprecations in these ways. */
const deprecationText = /deprecated|non-functional|no longer supported/i;

/** Reports the warnings of the subject's writes since `sinceMs`. */
export function* checkServerWarnings({ entry }: Subject, sinceMs: number): Iterable<RuleProblem> {
  const warnings = entry.writes
    .filter(({ request }) => request.startedAtMs > sinceMs)
    .flatMap(({ request }) => request.warnings);
  for (const text of new Set(warnings))
    yield {
      rule: 'server-warning',
      message: `the server warned: ${text}`,
      cause: { type: 'possible-deprecation', isDeprecation: deprecationText.test(text) },
    };
}
