// An error in a manifest that has both forms: one line for scripts, and diagnostics for people.
import { ManifestError } from '../../apiserver/apimachinery/manifest-reader.ts';
import type { Diagnostic } from '../diagnostics/diagnostic.ts';

export class DiagnosedError extends ManifestError {
  readonly diagnostics: readonly Diagnostic[];

  constructor(
    message: string,
    diagnostics: readonly Diagnostic[],
    options: ErrorOptions & { line?: number | undefined },
  ) {
    super(message, options);
    this.diagnostics = diagnostics;
  }
}

export const diagnosticsOf = (error: unknown): readonly Diagnostic[] =>
  error instanceof DiagnosedError ? error.diagnostics : [];
