// A chart is installed twice, under different release names and namespaces, but the user's values
// and `-f` manifests were written for the first installation. This file recognizes the problems
// that they cause in the second one, which are not the chart's fault. For example,
// `--set db.host=shop-db` names a Service that exists only if the release is called `shop`.
//
// A `History` is a snapshot of a cluster's objects, and an `Entry` is one of them.
import { gunzipSync } from 'node:zlib';
import { getObject, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { parseJson } from '../../../apiserver/apimachinery/json/json.js';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.js';
import { describeObject } from '../../report.js';
import { isReleaseRecord, nameOf, type Entry, type History } from '../history.js';
import { podOf } from '../pods.js';
import type { Target, TryProblem } from '../problem.js';
import { findHosts, listSettings } from './addresses.js';
import type { Renaming } from './renaming.js';

/** Helm stores the user's values, merged from all files and flags, with each revision of a release. */
function readUserValues(history: History, releaseName: string): JsonObject | undefined {
  const record = history
    .list('Secret')
    .findLast(
      ({ object }) => isReleaseRecord(object) && object.metadata.labels?.['name'] === releaseName,
    );
  if (record === undefined) return undefined;
  // Helm encodes the compressed release in base64, and the Secret encodes that text again.
  const compressed = Buffer.from(atob(getString(record.object, 'data', 'release')), 'base64');
  const release = parseJson(gunzipSync(compressed).toString());
  return isJsonObject(release) ? getObject(release, 'config') : undefined;
}

const wordsOf = (text: string): string[] => text.split(/[^a-z\d-]+/);

/** Matches `rbac.namespace=default`, `db.default.svc`, `db.default:5432` and `default/cert`. */
const namesDefaultNamespace =
  /namespace.*\bdefault\b|\w\.default(\.svc|:\d|\/|$)|[=\s"]default\//im;

export class UserNames {
  readonly #renaming: Renaming;
  readonly #accompanying: readonly Entry[];
  /** The objects of -f that have the first release's name, or that stay in its namespace. */
  readonly #fixedObjects: readonly Entry[];
  /** The names in the values that are made from the first release's name, such as `shop-db`. */
  readonly #namesInValues: readonly string[];
  readonly #isNamespaceInValues: boolean;

  /** `accompanying` has the objects of -f, as they are in the second cluster. */
  constructor(first: History, accompanying: readonly Entry[], renaming: Renaming) {
    this.#renaming = renaming;
    this.#accompanying = accompanying;
    this.#fixedObjects = accompanying.filter(
      ({ object: { metadata } }) =>
        renaming.containsFirstReleaseName(metadata.name) ||
        this.#isFirstNamespace(metadata.namespace),
    );
    const settings = listSettings(readUserValues(first, renaming.first.name));
    this.#namesInValues = settings
      .flatMap((setting) => {
        const value = setting.slice(setting.indexOf('=') + 1);
        // Within a longer text, such as the image `shop/web`, the release's name alone is a coincidence.
        const longerNames = wordsOf(value).filter((word) => word !== renaming.first.name);
        return [value, ...longerNames, ...findHosts(setting).map(({ name }) => name)];
      })
      .filter((name) => renaming.containsFirstReleaseName(name));
    this.#isNamespaceInValues =
      renaming.changesNamespace && settings.some((it) => namesDefaultNamespace.test(it));
  }

  /** Whether the user's input names the first installation at all. */
  get isAnyFixed(): boolean {
    return this.#fixedObjects.length + this.#namesInValues.length > 0 || this.#isNamespaceInValues;
  }

  /** Whether the user's values or `-f` manifests may have caused the problem. */
  explains({ object, target, message }: TryProblem): boolean {
    const label = describeObject(object);
    if (this.#accompanying.some((entry) => describeObject(nameOf(entry)) === label)) return true;
    if (target === undefined) return this.#explainsSelector(message);
    const namespaces = [target.namespace, object?.namespace];
    if (this.#isNamespaceInValues && namespaces.some((it) => this.#isFirstNamespace(it)))
      return true;
    return this.#namesTarget(target);
  }

  #isFirstNamespace(namespace: string | undefined): boolean {
    return this.#renaming.changesNamespace && namespace === this.#renaming.first.namespace;
  }

  #namesTarget({ kind, name }: Target): boolean {
    // The controller of a custom resource may create the target, as cert-manager does.
    const objectNames = this.#fixedObjects
      .filter(({ object, resource }) => object.kind === kind || resource?.isCustom === true)
      .flatMap(({ object }) => [
        object.metadata.name,
        ...listSettings(object['spec']).flatMap(wordsOf),
      ]);
    const wanted = this.#renaming.normalize(name);
    return [...objectNames, ...this.#namesInValues].some(
      (it) => it !== '' && this.#renaming.normalize(it) === wanted,
    );
  }

  /** A problem without a target, such as that of a selector, has its labels only in its message. */
  #explainsSelector(message: string): boolean {
    const selectable = this.#accompanying.flatMap((entry) =>
      entry.type === 'Service' ? [entry.object] : (podOf(entry) ?? []),
    );
    const isSelectableFixed = selectable.some(
      ({ metadata: { namespace, labels = {} } }) =>
        this.#isFirstNamespace(namespace) ||
        Object.values(labels).some((value) => this.#renaming.containsFirstReleaseName(value)),
    );
    const quotesValue = wordsOf(message).some((word) => this.#namesInValues.includes(word));
    return isSelectableFixed || quotesValue || this.#isNamespaceInValues;
  }
}
