// A chart that renders Applications or HelmReleases may leave a value empty for its installer to set.
// With the defaults alone, `values-{{ .Values.environment }}.yaml` then names `values-.yaml`, which is
// no mistake. To find such fields, Helm renders the chart again with a marker in each empty value.
//
// Two charts are involved. The parent chart renders the `owner`, which is the Application or the
// HelmRelease. The owner deploys the child chart, which may in turn be the parent of another one.
import { basename } from 'node:path';
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  stringOrEmpty,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { memberAt, type FieldPath } from '../../../client/diagnostics/problem.js';
import { getOrCompute, uniqueBy } from '../../../runtime/collections.js';
import { parseFields } from '../../repository/files/source-files.js';
import { runHelmTemplate, type HelmContext } from '../../repository/helm/helm-template.js';
import { readInlineValue } from '../deployed/delivery-values.js';
import type { Provenance } from '../deployed/provenance.js';
import type { CaseValues } from './case-values.js';
import type { ChartCase } from './chart-case.js';
import type { RenderedCases } from './rendered-cases.js';
import { readTemplates } from './template-text.js';

/** This text is valid in a name, and unlikely to occur in a chart. */
const marker = 'zqempty';
/** Each empty value costs one rendering. Setting them all at once would fail if one must be a map. */
const maxEmptyValues = 20;

interface EmptyDefaultsDeps {
  readonly context: HelmContext;
  readonly provenance: Provenance;
  readonly cases: RenderedCases;
}

export class EmptyDefaults {
  readonly #deps: EmptyDefaultsDeps;
  /** The objects that each case renders with the marker in one value, by the path of that value. */
  readonly #renderings = new Map<ChartCase, Map<string, Promise<Json[]>>>();

  constructor(deps: EmptyDefaultsDeps) {
    this.#deps = deps;
  }

  /** Whether a string in a Flux or Argo CD object lacks a part because of an empty default. */
  affectsField(owner: KubeObject, path: FieldPath): Promise<boolean> {
    return this.#affects(owner, (object) => memberAt(object, path), []);
  }

  /** Whether a Flux or Argo CD object passes an empty default on to one of these values of the child chart. */
  async affectsValues(
    owner: KubeObject | undefined,
    paths: readonly FieldPath[],
  ): Promise<boolean> {
    if (owner === undefined) return false;
    // With `toYaml .Values`, a template passes a value on under the same path, without naming it.
    for (const path of paths)
      if (await this.#affects(owner, (object) => readInlineValue(object, path), [path]))
        return true;
    return false;
  }

  /**
   * Whether a marker in one of the parent's empty values appears in a part of the owner.
   * @param read Returns the part of the object that may be incomplete.
   * @param otherPaths The values to try besides those that the object's template names.
   */
  async #affects(
    owner: KubeObject,
    read: (object: Json) => Json | undefined,
    otherPaths: readonly FieldPath[],
  ): Promise<boolean> {
    const { provenance, cases } = this.#deps;
    const parentCase = cases.findRenderingCase(owner);
    if (parentCase === undefined || !this.#startsFromPartialCase(parentCase)) return false;
    const { values } = cases.placementOf(parentCase);
    const named = listNamedValues(parentCase.run.chart, provenance.fileOf(owner), values);
    const emptyPaths = uniqueBy([...otherPaths, ...named], String).filter((it) =>
      isLeftEmpty(it, values),
    );
    for (const path of emptyPaths.slice(0, maxEmptyValues)) {
      const variants = (await this.#renderWithMarker(parentCase, path)).filter((it) =>
        isVariantOf(owner, it),
      );
      if (!variants.some((it) => addsMarker(read(it), read(owner)))) continue;
      // Unless the parent is the topmost chart, it must have got the empty value from its own owner.
      if (parentCase.isPartial === true || (await this.affectsValues(parentCase.owner, [path])))
        return true;
    }
    return false;
  }

  /** Only a partial case may leave values empty, for itself and for the charts that it deploys. */
  #startsFromPartialCase({ isPartial = false, owner }: ChartCase): boolean {
    const parent = owner && this.#deps.cases.findRenderingCase(owner);
    return parent === undefined ? isPartial : this.#startsFromPartialCase(parent);
  }

  #renderWithMarker(chartCase: ChartCase, path: FieldPath): Promise<Json[]> {
    const { cases, context } = this.#deps;
    const { values } = cases.placementOf(chartCase);
    const ofCase = getOrCompute(this.#renderings, chartCase, () => new Map());
    return getOrCompute(ofCase, path.join('\n'), async () => {
      const { stdout } = await runHelmTemplate(values.withValue(path, marker), context);
      return parseFields('', stdout).map(({ value }) => value ?? null);
    });
  }
}

/** Returns the values that a template or one of the chart's helpers names. */
function listNamedValues(chart: string, template: string, values: CaseValues): FieldPath[] {
  const all = readTemplates(chart);
  const own = all.filter(({ file }) => file === template);
  const helpers = all.filter(({ file }) => basename(file).startsWith('_'));
  return [...own, ...helpers].flatMap((it) => values.listPathsIn(it.text, it));
}

/** A misspelled key is empty too, but no installer would set it. */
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
 * Whether the marker fills a gap, as in `values-.yaml`. If it replaces a text instead, such as that
 * of `default "prod"`, the original was complete.
 */
function addsMarker(variant: Json | undefined, original: Json | undefined): boolean {
  const text = stringOrEmpty(variant);
  return (
    text.includes(marker) &&
    emptyOutputs.some((it) => text.replaceAll(marker, it) === (original ?? ''))
  );
}
