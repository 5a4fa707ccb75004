// Lets an editor check a file again after a keystroke, without repeating the work for the documents
// that have not changed. It keeps no diagnostic, because their positions move.
import {
  parseAllDocuments,
  parseDocument,
  type ParsedDocument,
} from '../../apiserver/apimachinery/document-stream.ts';
import type { JsonObject } from '../../apiserver/apimachinery/kube-object.ts';
import type { Resource } from '../../apiserver/kinds/resource.ts';
import type { Release } from '../../apiserver/releases/release.ts';
import { checkObject, type ObjectContext } from './check-object.ts';
import type { Problem } from './problem.ts';
import type { Completeness } from './root-causes.ts';
import type { Subject } from './wording.ts';

/** All that a verdict depends on, apart from the object. */
interface Conditions {
  readonly release: Release;
  /** It is undefined for a built-in kind, whose rules are the same in each catalog of a release. */
  readonly customResource: Resource | undefined;
  readonly completeness: Completeness;
}

/** An instance serves one file. */
export class DocumentCache {
  /** The documents of the last text that have no syntax error, by their own text. */
  #documents = new Map<string, ParsedDocument>();
  readonly #validObjects = new WeakMap<JsonObject, Conditions>();

  /** Like `parseDocuments`, but an unchanged document keeps the identity of its value. */
  parseDocuments(text: string, maxLength: number): ParsedDocument[] {
    const documents = parseAllDocuments(text, (source) => {
      const known = this.#documents.get(source.text);
      return known?.format === source.format
        ? { ...known, ...source }
        : parseDocument(source, maxLength);
    });
    const parsed = documents.filter(({ error }) => error === undefined);
    this.#documents = new Map(parsed.map((it) => [it.text, it]));
    return documents;
  }

  /** Like `checkObject`, but skips an object that has had no problem under the same conditions. */
  checkObject(subject: Subject, context: ObjectContext): Problem[] {
    const { catalog, resource, completeness } = context;
    const customResource = resource.isCustom === true ? resource : undefined;
    const known = this.#validObjects.get(subject.object);
    if (
      known?.release === catalog.release &&
      known.customResource === customResource &&
      known.completeness === completeness
    )
      return [];
    const problems = checkObject(subject, context);
    if (problems.length === 0)
      this.#validObjects.set(subject.object, {
        release: catalog.release,
        customResource,
        completeness,
      });
    return problems;
  }
}
