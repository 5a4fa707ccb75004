// The reports of `frontdesk try` as annotations of GitHub Actions:
// https://docs.github.com/en/actions/reference/workflows-and-actions/workflow-commands
import { printable } from '../../runtime/sanitize.js';
import { listDiagnostics, type Diagnostic, type NamedReport } from './diagnostics.js';

const commands = { error: 'error', warning: 'warning', note: 'notice' } as const;

/**
 * Keeps text from being read as a workflow command. The runner looks for `::` after the leading white
 * space of a line, and for the older form `##[` anywhere in it.
 */
export const defuseCommands = (text: string): string =>
  text.replace(/^((?:[^\S\r\n]|\u0085)*):(?=:)/gm, '$1: ').replaceAll('##[', '## [');

const escapeMessage = (text: string): string =>
  text.replaceAll('%', '%25').split(/\r?\n/).map(printable).join('%0A');

const escapeProperty = (text: string): string =>
  escapeMessage(text).replaceAll(':', '%3A').replaceAll(',', '%2C');

function formatAnnotation({ rule, severity, message, source }: Diagnostic): string {
  const title = `frontdesk try: ${rule}`;
  const properties = Object.entries({ file: source?.file, line: source?.line, title })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${escapeProperty(String(value))}`)
    .join(',');
  return `::${commands[severity]} ${properties}::${escapeMessage(defuseCommands(message))}\n`;
}

export const formatGithub = (cases: readonly NamedReport[]): string =>
  listDiagnostics(cases).map(formatAnnotation).join('');
