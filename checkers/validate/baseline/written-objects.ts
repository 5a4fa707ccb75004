// Finds the `KIND/NAME` of an object as it is written in its file, which is how a baseline entry
// names it. This also works for broken YAML, so that an accepted syntax error can follow its object
// to another file.
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  readText,
  type SourceField,
  type SourceFiles,
} from '../../repository/files/source-files.ts';
import { realPathOf } from '../survey.ts';
import type { Diagnostic } from '../types.ts';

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

/** Returns a diagnostic's line without its indentation, or an empty string if it has no line. */
export const readLineOf = ({ file, range }: Diagnostic): string =>
  readText(file).split('\n')[(range?.line ?? 0) - 1]?.trim() ?? '';

/**
 * Returns `KIND/NAME`, unless the document lacks one of them, as a values file does. If the document
 * does not parse, both are searched for in its text.
 */
export function identifyObject({ value, document }: SourceField): string | undefined {
  const [kind, name] =
    document.error === undefined
      ? [getString(value, 'kind'), getString(value, 'metadata', 'name')]
      : [kindLine.exec(document.text)?.[1], nameInMetadata.exec(document.text)?.[2]];
  return kind && name ? `${kind}/${name}` : undefined;
}

/** Captures `Service` from `kind: "Service"`. */
const kindLine = /^kind: +["']?(\w+)/m;
/**
 * Captures `web` in group 2 from `metadata:\n  name: web`, with up to 100 lines in between. Group 1
 * is the indentation of metadata's fields, which rules out a more deeply indented label `name`.
 */
const nameInMetadata = /^metadata: *\n(?=( +))(?: .*\n){0,100}?\1name: +["']?([\w.:-]+)/m;
