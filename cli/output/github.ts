// Formats findings as annotations of GitHub Actions:
// https://docs.github.com/en/actions/reference/workflows-and-actions/workflow-commands
import { printable, showInvisible } from '../../runtime/text/sanitize.ts';
import type { Annotation } from './annotation.ts';

const commands = { error: 'error', warning: 'warning', note: 'notice' } as const;

/**
 * Keeps text from being read as a workflow command. The runner looks for `::` after the leading white
 * space of a line, and for the older form `##[` anywhere in it. Invisible characters are shown,
 * because they could reorder a line of the log.
 */
export const defuseCommands = (text: string): string =>
  showInvisible(text)
    .replace(/^((?:[^\S\r\n]|\u0085)*):(?=:)/gm, '$1: ')
    .replaceAll('##[', '## [');

const escapeMessage = (text: string): string =>
  text.replaceAll('%', '%25').split(/\r?\n/).map(printable).join('%0A');

const escapeProperty = (text: string): string =>
  escapeMessage(text).replaceAll(':', '%3A').replaceAll(',', '%2C');

/** `command` is the frontdesk command that the title names. */
export function formatAnnotation(
  command: string,
  { rule, severity, message, source }: Annotation,
): string {
  const title = `frontdesk ${command}: ${rule}`;
  const { file, line, column, endColumn } = source ?? {};
  const properties = Object.entries({ file, line, col: column, endColumn, title })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${escapeProperty(String(value))}`)
    .join(',');
  return `::${commands[severity]} ${properties}::${escapeMessage(defuseCommands(message))}\n`;
}
