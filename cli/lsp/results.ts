// Keeps the last report of each open document, and sends the editor what follows from them.
import { resolve } from 'node:path';
import {
  MessageType,
  ShowMessageNotification,
  type Connection,
  type Diagnostic as ProtocolDiagnostic,
} from 'vscode-languageserver/node';
import type { Diagnostic } from '../../checkers/validate/types.ts';
import type { FileReport } from '../../checkers/validate/workspace/file-report.ts';
import { append, uniqueBy } from '../../runtime/collections/collections.ts';
import { printable } from '../../runtime/text/sanitize.ts';
import { listNotes, toDescribedDiagnostic, toProtocolDiagnostic } from './protocol-types.ts';

export interface CheckedDocument {
  readonly uri: string;
  readonly version: number;
  /** The real path. */
  readonly file: string;
}

interface Result extends CheckedDocument {
  readonly report: FileReport;
}

const listOwn = ({ file, report }: Result): Diagnostic[] =>
  report.diagnostics.filter((it) => resolve(report.directory, it.file) === file);

export class Results {
  /** Whether the editor has declared that it accepts `relatedInformation` in a diagnostic. */
  supportsRelatedInformation = false;
  readonly #connection: Connection;
  readonly #uriOf: (file: string) => string;
  readonly #waiting = new Map<string, (() => void)[]>();
  readonly #byUri = new Map<string, Result>();
  /** The files that are not open, and for which the editor has diagnostics. */
  #closedFiles: ReadonlySet<string> = new Set();

  /** @param uriOf Returns the editor's name for a real path. */
  constructor(connection: Connection, uriOf: (file: string) => string) {
    this.#connection = connection;
    this.#uriOf = uriOf;
  }

  /** Resolves at once if that version has a result, and otherwise with the document's next one. */
  untilChecked(uri: string, version: number): Promise<void> {
    if (this.diagnosticsOf(uri, version) !== undefined) return Promise.resolve();
    return new Promise((onResult) => {
      append(this.#waiting, uri, onResult);
    });
  }

  /** Returns undefined if that version has not been checked. */
  diagnosticsOf(uri: string, version: number): Diagnostic[] | undefined {
    const result = this.#byUri.get(uri);
    return result?.version === version ? listOwn(result) : undefined;
  }

  set(document: CheckedDocument, report: FileReport): void {
    const { uri, version } = document;
    this.#showNewProblems(report);
    const result = { ...document, report };
    this.#byUri.set(uri, result);
    // This comes first, because it clears a file that has just been opened.
    this.#publishClosedFiles();
    const diagnostics = [...this.#convert(uri, listOwn(result)), ...listNotes(report)];
    void this.#connection.sendDiagnostics({ uri, version, diagnostics });
    for (const onResult of this.#waiting.get(uri) ?? []) onResult();
    this.#waiting.delete(uri);
  }

  delete(uri: string): void {
    if (!this.#byUri.delete(uri)) return;
    this.#publish(uri, []);
    this.#publishClosedFiles();
  }

  /** A change in an open file may break its root in another file, such as the kustomization. */
  #publishClosedFiles(): void {
    const results = [...this.#byUri.values()];
    const byFile = new Map<string, Diagnostic[]>();
    for (const { report } of results)
      for (const diagnostic of report.diagnostics)
        append(byFile, resolve(report.directory, diagnostic.file), diagnostic);
    for (const { file } of results) byFile.delete(file);
    for (const file of new Set([...this.#closedFiles, ...byFile.keys()])) {
      const diagnostics = uniqueBy(byFile.get(file) ?? [], ({ range, message }) =>
        JSON.stringify([range, message]),
      );
      this.#publish(this.#uriOf(file), diagnostics);
    }
    this.#closedFiles = new Set(byFile.keys());
  }

  /** Invalid settings or a failed download have no place in a file, so each is shown once. */
  #showNewProblems({ errors, warnings = [] }: FileReport): void {
    const shown = [...this.#byUri.values()].flatMap(({ report }) => [
      ...report.errors,
      ...(report.warnings ?? []),
    ]);
    for (const problem of [...errors, ...warnings].filter((it) => !shown.includes(it)))
      void this.#connection.sendNotification(ShowMessageNotification.type, {
        type: errors.includes(problem) ? MessageType.Error : MessageType.Warning,
        message: `frontdesk: ${printable(problem)}`,
      });
  }

  #convert(uri: string, diagnostics: readonly Diagnostic[]): ProtocolDiagnostic[] {
    return diagnostics.map((it) =>
      this.supportsRelatedInformation ? toDescribedDiagnostic(it, uri) : toProtocolDiagnostic(it),
    );
  }

  #publish(uri: string, diagnostics: readonly Diagnostic[]): void {
    void this.#connection.sendDiagnostics({
      uri,
      diagnostics: this.#convert(uri, diagnostics),
    });
  }
}
