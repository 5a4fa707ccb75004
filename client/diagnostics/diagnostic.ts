// A mistake in a manifest, as data. These types are public, and are the shape of the JSON output.

/** What each code means. A code stays the same when the wording of its messages changes. */
export const diagnosticCodes = {
  syntax: 'The file is not valid YAML or JSON.',
  encoding: 'The file is not valid UTF-8.',
  'too-large': 'The file, the document or the object exceeds a limit.',
  'repeated-key': 'A map has the same key twice, so the first value is lost.',
  'not-an-object': 'The document has no valid apiVersion and kind.',
  'unknown-kind': 'The API server does not serve the kind in this API version.',
  'missing-schema': 'No schema was found for a custom resource, so only its metadata was checked.',
  'unknown-field': 'The kind has no such field.',
  'wrong-type': 'The value has the wrong type.',
  'missing-field': 'A required field is missing or empty.',
  'invalid-value': 'The value breaks a rule of the API server.',
  'duplicate-value': 'A value that must be unique is used twice.',
  'forbidden-field': 'The field may not be set here.',
  'cel-rule': 'The object breaks a CEL rule of its CRD.',
  'duplicate-object': 'A file or a chart has the same object twice.',
  'too-large-to-apply': 'The object is too large for the annotation of a client-side apply.',
  'missing-file': 'A kustomization or a delivery names a file or a directory that does not exist.',
  'missing-reference': 'A delivery names an object or a key that its cluster does not have.',
  'undefined-variable': 'A Flux Kustomization does not define a variable that its objects use.',
  'build-failed': 'Kustomize, Helm or a substitution of Flux fails.',
  'load-restriction': 'A kustomization names a file outside its own directory.',
  'not-built': 'A kustomization or a chart was not rendered, so a mistake may go unnoticed.',
  'no-effect':
    'A patch, a replacement or an entry of images matches nothing, or Helm ignores a value or a hook.',
  'generated-name-not-used': 'A reference lacks the hash that a generator adds to the name.',
  'literal-env-value': 'Quotes or a comment in an env file become part of the value.',
  'dropped-field': 'The API server drops the field, because its feature gate is off.',
  'cluster-dependent': 'A cluster with the default settings rejects the value.',
  'server-warning': 'The API server accepts the object with a warning.',
} as const;

export type DiagnosticCode = keyof typeof diagnosticCodes;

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
