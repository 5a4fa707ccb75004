// The server has accepted a write, but with a Warning header, as for a duplicate environment
// variable.
// https://kubernetes.io/blog/2020/09/03/warnings/
import { append } from '../../../../runtime/collections/collections.ts';
import type { Subject } from '../../snapshot/subject.ts';
import type { RunContext } from '../moments.ts';
import type { Problem, Rule } from '../rule.ts';
import { withoutValues } from '../shared/complaints.ts';

interface Facts {
  readonly isDeprecation: boolean;
  /** Whether the server has dropped a field, or has read a value in a way that is never meant. */
  readonly isMistake: boolean;
}

export const serverWarningRule: Rule<Facts> = {
  name: 'server-warning',
  severity: 'warning',
  summary: 'The server has accepted an object with a warning.',
  example: 'The server answers `unknown field "…httpGet.initialDelaySeconds"`.',
  fix: 'Correct the indentation.',
  checks: { object: checkServerWarnings },
  assumptions: [
    {
      name: 'deprecated-but-harmless',
      summary: 'Nothing depends on a deprecated field.',
      explain: ({ isDeprecation }) => isDeprecation && 'nothing depends on it',
    },
    {
      name: 'server-warning-is-harmless',
      summary:
        'The object works despite the warning, as one with a repeated variable does. An unknown or duplicate field, and a fraction of a byte, stay warnings.',
      explain: ({ isMistake }) => !isMistake && 'the object works as you intend',
    },
  ],
};

/** A Warning header has only text, and Kubernetes words its deprecations in these ways. */
const deprecationText = /deprecated|non-functional|no longer supported/i;

const mistakeText = /unknown field|duplicate field|fractional byte/;

/** Captures the list item with which a warning starts, such as `spec.containers[1].ports[0]`. */
const leadingItem = /^(\S+\[\d+\]): /;

/** Reports the warnings of the subject's writes since `sinceMs`. */
function* checkServerWarnings(
  { entry }: Subject,
  { sinceMs }: RunContext,
): Iterable<Problem<Facts>> {
  const warnings = entry.writes
    .filter(({ request }) => request.startedAtMs > sinceMs)
    .flatMap(({ request }) => request.warnings);
  // The server repeats one warning for each field, as for a port name that five containers have.
  const byComplaint = new Map<string, string[]>();
  for (const text of new Set(warnings)) append(byComplaint, text.replace(leadingItem, ''), text);
  for (const [text = '', ...repeats] of byComplaint.values()) {
    const fields = repeats.map((it) => leadingItem.exec(it)?.[1]).join(', ');
    yield {
      message: `the server warned: ${text}${fields === '' ? '' : `; also for ${fields}`}`,
      evidence: text,
      field: withoutValues(text) + fields,
      isDeprecation: deprecationText.test(text),
      isMistake: mistakeText.test(text),
    };
  }
}
