// Identifies the objects in a file as the baseline does, also if their YAML is broken.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { SourceField, SourceFiles } from '../../repository/files/source-files.js';
import { realPathOf } from '../survey.js';
import type { Diagnostic } from '../types.js';

/** Returns the YAML document that contains a diagnostic's line. */
export function findDocumentOf(
  { file, range }: Diagnostic,
  sources: SourceFiles,
): SourceField | undefined {
  if (range === undefined) return undefined;
  return sources
    .documentsOf(realPathOf(file))
    .findLast((it) => it.document.firstLine <= range.line);
}

/** Returns `KIND/NAME`, unless the document lacks one of them, as a values file does. */
export function identifyObject({ value, document }: SourceField): string | undefined {
  const [kind, name] =
    document.error === undefined
      ? [getString(value, 'kind'), getString(value, 'metadata', 'name')]
      : [kindLine.exec(document.text)?.[1], nameInMetadata.exec(document.text)?.[2]];
  return kind && name ? `${kind}/${name}` : undefined;
}

const kindLine = /^kind: +["']?(\w+)/m;
/** The first group is the indentation of the fields of `metadata`, which rules out a label called `name`. */
const nameInMetadata = /^metadata: *\n(?=( +))(?: .*\n){0,100}?\1name: +["']?([\w.:-]+)/m;
