// A chart is installed twice, under different release names and namespaces, but the user's values
// and `-f` manifests were written for the first installation. This file recognizes the problems
// that they cause in the second one, which are not the chart's fault. For example, `--set
// db.host=shop-db` names a Service that exists only if the release is called `shop`. In the
// examples below, the first release is `shop` in `default`, and the second is `alt`.
import { gunzipSync } from 'node:zlib';
import { getObject, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { parseJson } from '../../../apiserver/apimachinery/json/json.ts';
import { isJsonObject, type JsonObject } from '../../../apiserver/apimachinery/kube-object.ts';
import { describeObject } from '../../report.ts';
import type { RuleProblem, Target } from '../rules/rule.ts';
import { podOf } from '../snapshot/pods.ts';
import { isReleaseRecord, nameOf, type Entry, type Snapshot } from '../snapshot/snapshot.ts';
import { findHosts, listSettings } from './addresses.ts';
import type { Renaming } from '../rules/shared/renaming.ts';

/** Helm stores the user's values, merged from all files and flags, with each revision of a release. */
function readUserValues(snapshot: Snapshot, releaseName: string): JsonObject | undefined {
  const record = snapshot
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

/** A word may have hyphens, as an object's name does: `shop-db:5432` gives `shop-db` and `5432`. */
const wordsOf = (text: string): string[] => text.split(/[^a-z\d-]+/);

/** Matches `rbac.namespace=default`, `db.default.svc`, `db.default:5432` and `default/cert`. */
const defaultNamespacePattern =
  /namespace.*\bdefault\b|\w\.default(\.svc|:\d|\/|$)|[=\s"]default\//im;

/**
 * Returns the possible object names in a `path=value` setting that contain the first release's
 * name. For the release `shop`, those of `.db.url=postgres://shop-db:5432` include `shop-db`.
 */
function findNamesMadeFromRelease(setting: string, renaming: Renaming): string[] {
  const wholeValue = setting.slice(setting.indexOf('=') + 1);
  const hosts = findHosts(setting).map(({ name }) => name);
  // The bare name `shop` counts only as the whole value or as a host. As a word of another text,
  // such as the image `shop/web`, it is a coincidence.
  const words = wordsOf(wholeValue).filter((word) => word !== renaming.first.name);
  const candidates = [wholeValue, ...words, ...hosts];
  return candidates.filter((name) => renaming.containsFirstReleaseName(name));
}

export class UserInput {
  readonly #renaming: Renaming;
  /** The objects of -f, as they are in the second cluster. */
  readonly #fileObjects: readonly Entry[];
  /** The objects of -f that have the first release's name, or that stay in its namespace. */
  readonly #objectsTiedToFirst: readonly Entry[];
  /** The names in the values that are made from the first release's name, such as `shop-db`. */
  readonly #namesInValues: readonly string[];
  readonly #isFirstNamespaceInValues: boolean;

  constructor(first: Snapshot, fileObjects: readonly Entry[], renaming: Renaming) {
    this.#renaming = renaming;
    this.#fileObjects = fileObjects;
    this.#objectsTiedToFirst = fileObjects.filter(
      ({ object: { metadata } }) =>
        renaming.containsFirstReleaseName(metadata.name) ||
        this.#isFirstNamespace(metadata.namespace),
    );
    // Each string in the values becomes one setting, such as `.db.host=shop-db`.
    const settings = listSettings(readUserValues(first, renaming.first.name));
    this.#namesInValues = settings.flatMap((setting) =>
      findNamesMadeFromRelease(setting, renaming),
    );
    // The namespace changes only if the user has chosen none, so the first one is then `default`.
    this.#isFirstNamespaceInValues =
      renaming.changesNamespace && settings.some((it) => defaultNamespacePattern.test(it));
  }

  /** Whether the values or the objects of -f have the first release name or namespace anywhere. */
  get namesFirstInstallation(): boolean {
    return (
      this.#objectsTiedToFirst.length > 0 ||
      this.#namesInValues.length > 0 ||
      this.#isFirstNamespaceInValues
    );
  }

  /** Whether the user's values or `-f` manifests may have caused the problem. */
  explains({ object, target, evidence = '' }: RuleProblem): boolean {
    const label = describeObject(object);
    const isAboutFileObject = this.#fileObjects.some(
      (entry) => describeObject(nameOf(entry)) === label,
    );
    if (isAboutFileObject) return true;
    // A problem without a target is treated as a selector that matches nothing.
    if (target === undefined) return this.#explainsSelector(evidence);
    // A value such as `rbac.namespace=default` keeps one end of a reference in the first namespace,
    // while the other end moves with the release.
    const namespaces = [target.namespace, object?.namespace];
    if (this.#isFirstNamespaceInValues && namespaces.some((it) => this.#isFirstNamespace(it)))
      return true;
    return this.#hasTargetUnderFirstName(target);
  }

  /** Always false if both installations use one namespace, because naming it then does no harm. */
  #isFirstNamespace(namespace: string | undefined): boolean {
    return this.#renaming.changesNamespace && namespace === this.#renaming.first.namespace;
  }

  /**
   * Whether the input has the missing object under its name in the first installation. For example,
   * the chart now looks for the Secret `alt-tls`, but -f has `shop-tls`.
   */
  #hasTargetUnderFirstName({ kind, name }: Target): boolean {
    // The words in a `spec` count too, because a custom resource may name an object for its
    // controller to create, as a cert-manager Certificate does in `secretName`.
    const objectNames = this.#objectsTiedToFirst
      .filter(({ object, resource }) => object.kind === kind || resource?.isCustom === true)
      .flatMap(({ object }) => [
        object.metadata.name,
        ...listSettings(object['spec']).flatMap(wordsOf),
      ]);
    // `normalize` gives the same text for `shop-tls` and `alt-tls`.
    const wanted = this.#renaming.normalize(name);
    return [...objectNames, ...this.#namesInValues].some(
      (it) => it !== '' && this.#renaming.normalize(it) === wanted,
    );
  }

  /** Whether the input may be why a selector matches nothing. */
  #explainsSelector(selector: string): boolean {
    // The values may keep either the selector or the objects that it wants in the first namespace.
    if (this.#isFirstNamespaceInValues) return true;

    // The selector may come from the values, and still ask for a label such as `app=shop-db`.
    const quotesValue = wordsOf(selector).some((word) => this.#namesInValues.includes(word));
    if (quotesValue) return true;

    // The selector may be meant for an object of -f that has stayed in the first namespace, or that
    // still has a label such as `release=shop`.
    const servicesAndPods = this.#fileObjects.flatMap((entry) =>
      entry.type === 'Service' ? [entry.object] : (podOf(entry) ?? []),
    );
    return servicesAndPods.some(
      ({ metadata: { namespace, labels = {} } }) =>
        this.#isFirstNamespace(namespace) ||
        Object.values(labels).some((value) => this.#renaming.containsFirstReleaseName(value)),
    );
  }
}
