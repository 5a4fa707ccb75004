// The result of an editor's check. Its paths are relative to the editor's folder, as they would be
// in the output of `validate`.
import { isAbsolute, sep } from 'node:path';
import { portablePath } from '../../repository/files/root.js';
import { portableNameOf, workingDirectory } from '../../repository/files/working-directory.js';
import type { Diagnostic, ValidateReport } from '../types.js';

export interface EditorDiagnostic extends Diagnostic {
  /** Whether the baseline accepts it. */
  readonly isAccepted?: boolean;
}

export interface FileReport extends Pick<ValidateReport, 'errors' | 'warnings'> {
  readonly diagnostics: readonly EditorDiagnostic[];
  /** The absolute directory to which the names of the files are relative. */
  readonly directory: string;
  /** A message for each check that was skipped for the open file. */
  readonly skipped: readonly string[];
}

/** Call this inside the check's `runInDirectory`, whose directory the paths become relative to. */
export function toFileReport(
  { diagnostics, accepted = [], errors, warnings = [] }: ValidateReport,
  skipped: readonly string[],
): FileReport {
  return {
    directory: workingDirectory(),
    diagnostics: [
      ...diagnostics.map(withShortNames),
      ...accepted.map((it) => ({ ...withShortNames(it), isAccepted: true })),
    ],
    skipped: skipped.map(shortenPathsIn),
    errors: errors.map(shortenPathsIn),
    warnings: warnings.map(shortenPathsIn),
  };
}

function withShortNames(diagnostic: Diagnostic): Diagnostic {
  const { file, message, hint, template, roots, cases, through } = diagnostic;
  return {
    ...diagnostic,
    file: shortenName(file),
    message: shortenPathsIn(message),
    hint: hint && shortenPathsIn(hint),
    template: template && shortenName(template),
    roots: roots?.map(shortenName),
    cases: cases?.map(shortenName),
    through: through && { ...through, file: shortenName(through.file) },
  };
}

/**
 * Makes a path relative. Other names, such as the case `HelmRelease shop/web`, stay as they are.
 */
const shortenName = (name: string): string =>
  isAbsolute(name) ? portablePath(workingDirectory(), name) || '.' : name;

/** Only a path that starts a word is shortened, so a quoted value such as a `mountPath` is kept. */
function shortenPathsIn(text: string): string {
  const directory = workingDirectory();
  return ` ${text}`
    .replaceAll(` ${directory}${sep}`, ' ')
    .replaceAll(` ${portableNameOf(directory)}/`, ' ')
    .slice(1);
}
