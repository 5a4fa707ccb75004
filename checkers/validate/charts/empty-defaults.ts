// Avoids false errors in an app of apps: a parent chart that renders Applications or HelmReleases,
// each of which deploys a child chart. Such an object is called the child's `owner`.
//
// The parent may leave a value empty, for the user to set at installation. With the defaults alone,
// the template `values-{{ .Values.environment }}.yaml` then prints `values-.yaml` into the owner.
// That file does not exist, but this is no mistake. To recognize such a field:
//
// 1. List the parent's empty values that the owner's template may read.
// 2. Render the parent once for each of them, with a marker as the value.
// 3. Compare the field. If it is now `values-zqempty.yaml`, the empty value is the cause.
//
// An empty value is excused only if it starts in a partial case, such as a chart's defaults, to
// which an installation may add values. With nested parents, the topmost one must be partial.
import { basename } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  stringOrEmpty,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.ts';
import { getOrCompute, uniqueBy } from '../../../runtime/collections/collections.ts';
import { parseFields } from '../../repository/files/source-files.ts';
import { runHelmTemplate, type HelmContext } from '../../repository/helm/helm-template.ts';
import { readInlineValue } from '../deployed/delivery-values.ts';
import type { Provenance } from '../deployed/provenance.ts';
import type { CaseValues } from './case-values.ts';
import type { ChartCase } from './chart-case.ts';
import type { RenderedCases } from './rendered-cases.ts';
import { readTemplates } from './template-text.ts';

/** This text is valid in a name, and unlikely to occur in a chart. */
const marker = 'zqempty';
/**
 * Each empty value costs one rendering. They cannot all be set at once, because Helm would fail if
 * one of them must be a map.
 */
const maxEmptyValues = 20;

interface EmptyDefaultsDeps {
  readonly context: HelmContext;
  readonly provenance: Provenance;
  readonly cases: RenderedCases;
}

export class EmptyDefaults {
  readonly #deps: EmptyDefaultsDeps;
  /** Caches the objects that a case renders with the marker in one value, by that value's path. */
  readonly #renderings = new Map<ChartCase, Map<string, Promise<Json[]>>>();

  constructor(deps: EmptyDefaultsDeps) {
    this.#deps = deps;
  }

  /** Whether a string in a Flux or Argo CD object lacks a part because of an empty default. */
  affectsField(owner: KubeObject, path: FieldPath): Promise<boolean> {
    return this.#affects(owner, (object) => memberAt(object, path), []);
  }

  /**
   * Whether a Flux or Argo CD object passes an empty default on to the chart that it deploys.
   * @param paths The values of that child chart to look at.
   */
  async affectsValues(
    owner: KubeObject | undefined,
    paths: readonly FieldPath[],
  ): Promise<boolean> {
    if (owner === undefined) return false;
    // Each of the child's paths is also tried in the parent's values. A template with
    // `toYaml .Values` passes a value on under the same path, without naming the value.
    for (const path of paths)
      if (await this.#affects(owner, (object) => readInlineValue(object, path), [path]))
        return true;
    return false;
  }

  /**
   * Whether a marker in one of the parent's empty values appears in a field of the owner.
   * @param readField Returns the field to compare. It is called for the owner, and for the same
   *   object as rendered with the marker.
   * @param extraPaths The values to try besides those that the owner's template names.
   */
  async #affects(
    owner: KubeObject,
    readField: (object: Json) => Json | undefined,
    extraPaths: readonly FieldPath[],
  ): Promise<boolean> {
    const { provenance, cases } = this.#deps;
    const parentCase = cases.findRenderingCase(owner);
    if (parentCase === undefined || !this.#isTopmostCasePartial(parentCase)) return false;
    const { values } = cases.placementOf(parentCase);
    const namedPaths = listNamedValues(parentCase.run.chart, provenance.fileOf(owner), values);
    const emptyPaths = uniqueBy([...extraPaths, ...namedPaths], String).filter((path) =>
      isLeftEmpty(path, values),
    );
    for (const path of emptyPaths.slice(0, maxEmptyValues)) {
      const markedObjects = await this.#renderWithMarker(parentCase, path);
      const reachesField = markedObjects.some(
        (object) => isVariantOf(owner, object) && addsMarker(readField(object), readField(owner)),
      );
      if (!reachesField) continue;
      // A parent that is not partial is itself rendered by a chart, since the topmost is partial.
      // The empty value must then come from an empty default of that grandparent.
      if (parentCase.isPartial === true || (await this.affectsValues(parentCase.owner, [path])))
        return true;
    }
    return false;
  }

  /** Follows a case up through its parent charts, and returns whether the last one is partial. */
  #isTopmostCasePartial({ isPartial = false, owner }: ChartCase): boolean {
    const parent = owner && this.#deps.cases.findRenderingCase(owner);
    return parent === undefined ? isPartial : this.#isTopmostCasePartial(parent);
  }

  #renderWithMarker(chartCase: ChartCase, path: FieldPath): Promise<Json[]> {
    const { cases, context } = this.#deps;
    const { values } = cases.placementOf(chartCase);
    const renderingsByPath = getOrCompute(this.#renderings, chartCase, () => new Map());
    return getOrCompute(renderingsByPath, path.join('\n'), async () => {
      const { stdout } = await runHelmTemplate(values.withValue(path, marker), context);
      return parseFields('', stdout).map(({ value }) => value ?? null);
    });
  }
}

/** Returns the values that are named in one template, or in a file such as `_helpers.tpl`. */
function listNamedValues(chart: string, template: string, values: CaseValues): FieldPath[] {
  const all = readTemplates(chart);
  const own = all.filter(({ file }) => file === template);
  const helpers = all.filter(({ file }) => basename(file).startsWith('_'));
  return [...own, ...helpers].flatMap((it) => values.listPathsIn(it.text, it));
}

/**
 * Whether a value is missing, null or the empty string. A path that misspells an existing key does
 * not count, because no user would set it.
 */
const isLeftEmpty = (path: FieldPath, values: CaseValues): boolean =>
  (values.find(path)?.value ?? '') === '' && values.findIntended(path) === undefined;

/** Whether an object is the owner as rendered with the marker, which may also be in its name. */
const isVariantOf = (owner: KubeObject, object: Json): boolean =>
  getString(object, 'kind') === owner.kind &&
  getString(object, 'metadata', 'name').replaceAll(marker, '') ===
    getString(owner, 'metadata', 'name');

/** A template prints an empty value as nothing, except that `printf "%s"` spells out a null. */
const emptyOutputs = ['', '%!s(<nil>)'];

/**
 * Whether the marker fills a gap, as when `values-.yaml` becomes `values-zqempty.yaml`. There was
 * no gap if the marker replaces a text, such as the `prod` from `default "prod"`.
 */
function addsMarker(variant: Json | undefined, original: Json | undefined): boolean {
  const text = stringOrEmpty(variant);
  return (
    text.includes(marker) &&
    emptyOutputs.some((it) => text.replaceAll(marker, it) === (original ?? ''))
  );
}
