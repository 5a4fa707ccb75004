// The default of the `log` option.
import type { LogLine, LogMessage } from './logger.ts';

/** The messages that mean that a test lacks something it asked for, and the field that names it. */
const subjectFields: ReadonlyMap<string, string> = new Map<LogMessage, string>([
  ['rule never matched', 'rule'],
  ['settings are ignored', 'settings'],
  ['API versions of --runtime-config are not served', 'versions'],
]);

/** Prints the line if it reports a rule or a setting that has no effect. */
export function printWarning(line: LogLine): void {
  const field = subjectFields.get(line.message);
  if (field !== undefined) console.warn(`frontdesk: ${line.message}: ${line[field] ?? ''}`);
}
