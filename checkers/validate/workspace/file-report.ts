// Turns the report of `validate` into the result that the language server shows for an open file.
// Paths become relative to the check's working directory, also inside messages, so that they read as
// on the command line: `base/web.yaml` instead of `/home/me/shop/base/web.yaml`.
import { isAbsolute, sep } from 'node:path';
import { portablePath } from '../../repository/files/root.ts';
import { portableNameOf, workingDirectory } from '../../repository/files/working-directory.ts';
import type { Diagnostic, ValidateReport } from '../types.ts';

export interface EditorDiagnostic extends Diagnostic {
  /** Whether the baseline accepts the finding, which the editor then shows only as a hint. */
  readonly isAccepted?: boolean;
}

export interface FileReport extends Pick<ValidateReport, 'errors' | 'warnings'> {
  readonly diagnostics: readonly EditorDiagnostic[];
  /** The absolute directory to which the names of the files are relative. */
  readonly directory: string;
  /** A message for each check that was skipped for the open file. */
  readonly skipped: readonly string[];
}

/** The paths become relative to `workingDirectory()`, so call this inside `runInDirectory`. */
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

/** Makes an absolute path relative. Other names, such as `HelmRelease shop/web`, are unchanged. */
const shortenName = (name: string): string =>
  isAbsolute(name) ? portablePath(workingDirectory(), name) || '.' : name;

/**
 * Makes the paths in a message relative. A path must follow a space or start the text, so that a
 * quoted value of the manifest, such as a `mountPath`, is not changed.
 */
function shortenPathsIn(text: string): string {
  const directory = workingDirectory();
  // The added space lets a path at the start match too.
  return ` ${text}`
    .replaceAll(` ${directory}${sep}`, ' ')
    .replaceAll(` ${portableNameOf(directory)}/`, ' ')
    .slice(1);
}
