// A mistake in a manifest, as data. These types are public, and are the shape of the JSON output.
import type { DiagnosticCode } from './codes.ts';

export type { DiagnosticCode };

/** A part of one line. Lines and columns count from 1, and a column is a UTF-16 code unit. */
export interface DiagnosticRange {
  readonly line: number;
  readonly column: number;
  /** The column after the last character. */
  readonly endColumn: number;
}

export interface Diagnostic {
  /** The path as it was given or found, or `<stdin>`. */
  readonly file: string;
  /** Absent if the mistake is in no file, as for an object that is too large after a build. */
  readonly range?: DiagnosticRange | undefined;
  readonly severity: 'error' | 'warning';
  readonly code: DiagnosticCode;
  readonly message: string;
  /** How to correct the mistake. */
  readonly hint?: string | undefined;
  /** Alternative corrections, the likeliest first. Each is a guess at what the author meant. */
  readonly fixes?: readonly Fix[] | undefined;
  readonly object?:
    | {
        readonly apiVersion: string;
        readonly kind: string;
        readonly namespace: string | undefined;
        readonly name: string;
      }
    | undefined;
  /** The whole path, such as `spec.containers[0].image`. */
  readonly field?: string | undefined;
  /** The template that `helm template` has named for the document. */
  readonly template?: string | undefined;
  /** The directories of the kustomizations whose builds have the mistake. */
  readonly roots?: readonly string[] | undefined;
  /** The values files, HelmReleases and Applications with which a chart has the mistake. */
  readonly cases?: readonly string[] | undefined;
  /** For a mistake in a chart's values, the template that puts the value into the object. */
  readonly through?: { readonly file: string; readonly line?: number | undefined } | undefined;
  /** For a mistake that only generated values show, the `helm template` that reproduces it. */
  readonly command?: string | undefined;
  /** The source lines to show. They have no control characters and no values of a Secret. */
  readonly excerpt?: readonly ExcerptLine[] | undefined;
}

/** A correction of one mistake. Neither its title nor its edits repeat a value of a Secret. */
export interface Fix {
  /** Such as `Change to 512Mi`. */
  readonly title: string;
  /** They do not overlap, and their positions all refer to the file before the fix. */
  readonly edits: readonly TextEdit[];
}

/**
 * Replaces a part of the file. Lines and columns count from 1, a column is a UTF-16 code unit, and
 * the end is exclusive.
 */
export interface TextEdit {
  readonly line: number;
  readonly column: number;
  readonly endLine: number;
  readonly endColumn: number;
  /** Its line breaks are those of the file. */
  readonly text: string;
}

export interface ExcerptLine {
  readonly line: number;
  readonly text: string;
  /** The offsets in `text` to underline. A mark with a label is a related place, not the mistake. */
  readonly mark?: {
    readonly start: number;
    readonly end: number;
    readonly label?: string | undefined;
  };
}
