// Reads the `helmCharts` of a kustomization.
// https://kubectl.docs.kubernetes.io/references/kustomize/builtins/#_helmchartinflationgenerator_
import { resolve } from 'node:path';
import { getString, getStrings } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { foldKey } from '../kustomize/fields.ts';
import { typeOf } from '../kustomize/kustomization.ts';
import { getText } from './chart-dependencies.ts';

/** The type of each field of an entry, as in kustomize's `types.HelmChart`. */
const fieldTypes: Readonly<Record<string, string>> = {
  name: 'string',
  version: 'string',
  repo: 'string',
  releaseName: 'string',
  nameTemplate: 'string',
  namespace: 'string',
  valuesFile: 'string',
  additionalValuesFiles: 'list',
  valuesInline: 'map',
  valuesMerge: 'string',
  apiVersions: 'list',
  kubeVersion: 'string',
  includeCRDs: 'boolean',
  skipHooks: 'boolean',
  skipTests: 'boolean',
  debug: 'boolean',
  devel: 'boolean',
};

export interface HelmChartEntry {
  /** Each known field has the spelling of kustomize's reference. */
  readonly fields: JsonObject;
  /** Where kustomize looks for the chart before it pulls one. This and `valuesFiles` are absolute. */
  readonly localPath: string;
  /** `valuesFile`, if it is set, and then `additionalValuesFiles`. */
  readonly valuesFiles: readonly string[];
}

/** Kustomize ignores the case of a key, so `includeCrds` is `includeCRDs`. */
const withKeys = (value: Json | undefined, keys: readonly string[]): JsonObject =>
  Object.fromEntries(
    Object.entries(isJsonObject(value) ? value : {}).map(([key, member]) => [
      keys.find((it) => foldKey(it) === foldKey(key)) ?? key,
      member,
    ]),
  );

export function listHelmCharts(directory: string, kustomization: JsonObject): HelmChartEntry[] {
  const { helmCharts, helmGlobals } = kustomization;
  if (!Array.isArray(helmCharts)) return [];
  const home = getString(withKeys(helmGlobals, ['chartHome']), 'chartHome') || 'charts';
  return helmCharts.map((entry) => {
    const fields = withKeys(entry, Object.keys(fieldTypes));
    const [name, version] = [getString(fields, 'name'), getText(fields, 'version')];
    const isVersioned = version !== '' && getString(fields, 'repo') !== '';
    const files = [getString(fields, 'valuesFile'), ...getStrings(fields, 'additionalValuesFiles')];
    return {
      fields,
      localPath: resolve(directory, home, isVersioned ? `${name}-${version}` : '', name),
      valuesFiles: files.filter((it) => it !== '').map((it) => resolve(directory, it)),
    };
  });
}

/** Returns why kustomize would reject the entry. */
export function findMistake({ fields }: HelmChartEntry): string | undefined {
  for (const [name, value] of Object.entries(fields)) {
    if (!Object.hasOwn(fieldTypes, name)) return `unknown field "${name}"`;
    const type = fieldTypes[name] ?? '';
    if (value !== null && typeOf(value) !== type) return `${name} must be a ${type}`;
  }
  if (getString(fields, 'name') === '') return 'name is required';
  return ['', 'merge', 'override', 'replace'].includes(getString(fields, 'valuesMerge'))
    ? undefined
    : 'valuesMerge must be merge, override or replace';
}
