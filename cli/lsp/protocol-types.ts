// Converts diagnostics and fixes to the types of the Language Server Protocol. Both count columns
// in UTF-16 code units, but the protocol counts from 0.
import {
  CodeActionKind,
  DiagnosticSeverity,
  Range,
  type CodeAction,
  type Diagnostic as ProtocolDiagnostic,
  type Position,
} from 'vscode-languageserver/node';
import type { Diagnostic } from '../../checkers/validate/types.ts';
import type {
  FileReport,
  EditorDiagnostic,
} from '../../checkers/validate/workspace/file-report.ts';
import { diagnosticCodes } from '../../client/diagnostics/codes.ts';
import { describeDiagnostic } from '../../client/diagnostics/render.ts';
import { printable } from '../../runtime/text/sanitize.ts';

const toRange = (line: number, column: number, endLine: number, endColumn: number): Range =>
  Range.create(line - 1, column - 1, endLine - 1, endColumn - 1);

const severities = { error: DiagnosticSeverity.Error, warning: DiagnosticSeverity.Warning };

export function toProtocolDiagnostic(diagnostic: EditorDiagnostic): ProtocolDiagnostic {
  const {
    range: { line, column, endColumn } = { line: 1, column: 1, endColumn: 2 },
    severity,
    code,
  } = diagnostic;
  return {
    range: toRange(line, column, line, endColumn),
    severity: diagnostic.isAccepted === true ? DiagnosticSeverity.Hint : severities[severity],
    source: 'frontdesk',
    code,
    message: describeDiagnostic(diagnostic),
  };
}

/**
 * Also attaches the summary of the code, which an editor shows below the message. The protocol's
 * `codeDescription` cannot hold it, because that takes only a URL.
 */
export function toDescribedDiagnostic(
  diagnostic: EditorDiagnostic,
  uri: string,
): ProtocolDiagnostic {
  const converted = toProtocolDiagnostic(diagnostic);
  const location = { uri, range: converted.range };
  const { summary } = diagnosticCodes[diagnostic.code];
  return { ...converted, relatedInformation: [{ location, message: summary }] };
}

/** Returns a diagnostic on the first line for each check that a file has not had. */
export function listNotes({ skipped, errors, diagnostics }: FileReport): ProtocolDiagnostic[] {
  const failures = errors
    .filter((error) => !diagnostics.some(({ message }) => message === error))
    .map((error) => `the check is incomplete: ${error}`);
  return [...skipped, ...failures].map((message) => ({
    range: toRange(1, 1, 1, 2),
    severity: DiagnosticSeverity.Information,
    source: 'frontdesk',
    code: 'not-checked',
    message: printable(message),
  }));
}

/** Returns the fixes of the mistakes in the lines of a selection, wherever the cursor is in them. */
export function listCodeActions(
  uri: string,
  diagnostics: readonly Diagnostic[],
  { start, end }: { readonly start: Position; readonly end: Position },
): CodeAction[] {
  return diagnostics
    .filter(
      ({ range }) => range !== undefined && start.line < range.line && range.line <= end.line + 1,
    )
    .flatMap((diagnostic) =>
      (diagnostic.fixes ?? []).map(({ title, edits }, _, all) => ({
        title,
        kind: CodeActionKind.QuickFix,
        diagnostics: [toProtocolDiagnostic(diagnostic)],
        // An editor may apply a preferred fix without showing the alternatives.
        isPreferred: all.length === 1,
        edit: {
          changes: {
            [uri]: edits.map(({ line, column, endLine, endColumn, text }) => ({
              range: toRange(line, column, endLine, endColumn),
              newText: text,
            })),
          },
        },
      })),
    );
}
