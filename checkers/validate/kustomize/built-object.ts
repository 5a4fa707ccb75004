// An object that kustomize has output, with the place where the user has written it.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { RenderedManifest } from '../../repository/model/rendering.js';
import { toDocument, type SourceField } from '../../repository/files/source-files.js';

export interface BuiltObject {
  readonly document: ParsedDocument;
  readonly object: JsonObject;
  /**
   * Where the object is written: its document, or the entry of a generator or of a remote base. If
   * that is unknown, it is the top kustomization.
   */
  readonly origin: SourceField;
  /** Whether the object comes from outside the repository, as from a remote base. */
  readonly isExternal: boolean;
}

export const toBuiltObject = (
  { object, document, written, isExternal = false }: RenderedManifest,
  { top }: Tree,
): BuiltObject => ({
  document: document?.value === object ? document : toDocument(object),
  object,
  origin: written ?? top.content,
  isExternal,
});

/** Returns the name in the object's own file, or in the entry that generates it. */
export const writtenNameOf = ({ origin }: BuiltObject): string | undefined =>
  getString(origin.value, 'metadata', 'name') || getString(origin.value, 'name') || undefined;
