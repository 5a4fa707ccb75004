// Finds an object that a file or a stream has twice. kubectl applies both, so the first is lost.
import { contentLineOf, type DocumentText } from '../../apiserver/apimachinery/document-stream.ts';
import { getString } from '../../apiserver/apimachinery/field-accessors.ts';
import { parseApiVersion } from '../../apiserver/apimachinery/kube-object.ts';
import type { Problem } from './problem.ts';
import type { Subject } from './wording.ts';

export class RepeatedObjects {
  readonly #firstDocuments = new Map<string, DocumentText>();

  /** Returns a warning if an earlier call has added the same object. */
  add({ object, label }: Subject, document: DocumentText): Problem[] {
    const name = getString(object, 'metadata', 'name');
    // Helm creates a hook at another time than the release's object of the same name.
    const isHook = getString(object, 'metadata', 'annotations', 'helm.sh/hook') !== '';
    if (name === '' || isHook) return [];
    const { group } = parseApiVersion(getString(object, 'apiVersion'));
    const namespace = getString(object, 'metadata', 'namespace');
    const id = `${group}/${getString(object, 'kind')}/${namespace}/${name}`;
    const first = this.#firstDocuments.get(id);
    if (first === undefined) {
      const { text, format, firstLine, firstColumn } = document;
      this.#firstDocuments.set(id, { text, format, firstLine, firstColumn });
      return [];
    }
    return [
      {
        code: 'duplicate-object',
        severity: 'warning',
        path: ['metadata', 'name'],
        message: `${label} is already defined at line ${contentLineOf(first)}`,
        hint: 'this one replaces it; rename or remove one of them',
      },
    ];
  }
}
