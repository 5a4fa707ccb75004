// An object of a build, in the form that its check needs.
import type { ParsedDocument } from '../../../apiserver/apimachinery/document-stream.js';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import type { JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import type { Tree } from '../../repository/kustomize/tree.js';
import type { RenderedManifest } from '../../repository/model/rendering.js';
import { toDocument, type SourceField } from '../../repository/files/source-files.js';

export interface BuiltObject {
  readonly document: ParsedDocument;
  readonly object: JsonObject;
  /** The object in its own file, the entry that generates or includes it, or the top kustomization. */
  readonly origin: SourceField;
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
