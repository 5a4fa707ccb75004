// Defines `BuiltObject`: an object that kustomize has output, with the place where the user has
// written it. For example, the output may have the Deployment `prod-web`, which is written as `web`
// in base/deployment.yaml. The checks look at the output, and report in the user's files.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import type { Tree } from '../../repository/kustomize/tree.ts';
import type { RenderedManifest } from '../../repository/model/rendering.ts';
import { toDocument, type SourceField } from '../../repository/files/source-files.ts';

export interface BuiltObject {
  /** The built object as YAML text, which the schema check reads. */
  readonly document: ParsedDocument;
  readonly object: JsonObject;
  /**
   * Where the object is written. This is usually a document of a resource file. For a generated
   * object or one from a remote base, it is the kustomization's entry for the generator or the
   * base. If the place is unknown, it is the whole kustomization that was built.
   */
  readonly origin: SourceField;
  /** Whether the object comes from outside the repository, as from a remote base. */
  readonly isExternal: boolean;
}

export const toBuiltObject = (
  { object, document, written, isExternal = false }: RenderedManifest,
  { top }: Tree,
): BuiltObject => ({
  // The text is generated again if the object has changed since it was parsed from `document`.
  document: document?.value === object ? document : toDocument(object),
  object,
  origin: written ?? top.content,
  isExternal,
});

/**
 * Returns an object's name before any prefix, suffix or hash: the `metadata.name` in its own file,
 * or the `name` of the generator's entry.
 */
export const writtenNameOf = ({ origin }: BuiltObject): string | undefined =>
  getString(origin.value, 'metadata', 'name') || getString(origin.value, 'name') || undefined;
