// Removes the values of Secrets from the report, and so from each of its formats.
import { isString } from '../../../runtime/options/fields.ts';
import type { KnownSecrets } from '../../repository/secrets/known-secrets.ts';
import type { TestControllerReport } from '../model/types.ts';

/**
 * The fields that scripts match, or that users copy into a shell. They hold only names, and the
 * arguments that the user has passed. Every other text is redacted, also that of a future field.
 */
const verbatimFields = new Set(['result', 'type', 'assumption', 'id', 'run', 'replay', 'hint']);

export function redactReport(
  report: TestControllerReport,
  { redact }: KnownSecrets,
): TestControllerReport {
  function visit(value: unknown, field?: string): unknown {
    if (field !== undefined && verbatimFields.has(field)) return value;
    if (typeof value === 'string') return redact(value);
    if (Array.isArray(value)) {
      // A warning's `runs` are IDs.
      if (field === 'runs' && value.every(isString)) return value;
      // A private key spans several lines of a log, so they are first redacted as one text.
      const isLog = (field === 'log' || field === 'podLog') && value.length > 0;
      const items: unknown[] = isLog ? redact(value.join('\n')).split('\n') : value;
      return items.map((item) => visit(item));
    }
    if (typeof value !== 'object' || value === null) return value;
    return Object.fromEntries(
      Object.entries(value).map(([name, item]) => [name, visit(item, name)]),
    );
  }
  // Safe because `visit` changes only the content of strings.
  return visit(report) as TestControllerReport;
}
