// Replaces the `postBuild` variables of a Flux Kustomization in its manifests. For example, with
// `substitute: {count: "2"}`, the field `replicas: ${count}` becomes the number 2.
//
// A source of `substituteFrom` is often created by hand, and so is absent from the project. A variable
// that only such a source can define gets a substitute, as an encrypted one does.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution
import {
  getBool,
  getObject,
  getObjects,
  getString,
  getStringMap,
} from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import { ManifestError, readManifests } from '../../../apiserver/apimachinery/manifest-reader.ts';
import { stringifyYaml } from '../../../apiserver/apimachinery/yaml/writer.ts';
import { correctTypo, suggest } from '../../suggest-name.ts';
import type {
  DeliveryContent,
  DeliveryContext,
  UsedVariables,
  VariableUse,
} from '../model/delivery.ts';
import { isEncrypted } from '../model/encryption.ts';
import { hiddenValueFor } from '../model/hidden-values.ts';
import type { LikelyMistake } from '../model/not-rendered.ts';
import { toSource, type RenderedManifest, type Target } from '../model/rendering.ts';
import { describeMissingData, readData, targetOf } from './flux-references.ts';
import { envsubst, ExpansionLimitError, ExpressionError } from './envsubst.ts';

interface Variables {
  readonly values: ReadonlyMap<string, string>;
  readonly absentSources: UsedVariables['absentSources'];
  readonly isStrict: boolean;
  /** Whether defaults are substituted even if no variable is defined. */
  readonly isAlways: boolean;
}

type Substituted = Required<Pick<DeliveryContent, 'manifests' | 'errors' | 'mistakes'>>;

export const describeAbsence = ({ kind, name }: Target): string =>
  `it needs ${kind} "${name}", which is not in the project; pass it with -f`;

/** @throws NotRendered if the name of a required source is a likely mistake. */
export function readVariables(object: KubeObject, context: DeliveryContext): Variables {
  const postBuild = getObject(object, 'spec', 'postBuild');
  const references = getObjects(postBuild, 'substituteFrom');
  const absentSources = references
    .map((it) => ({ ...targetOf(it, object), isOptional: getBool(it, 'optional') }))
    .filter((it) => context.manifests.findManifest(it) === undefined);
  for (const { isOptional, ...target } of absentSources) {
    if (isOptional) continue;
    const error = describeMissingData(target, context);
    if (error.mistake !== undefined) throw error;
  }
  const referencedValues = references.map((it) =>
    readData({ ...it, optional: true }, object, context),
  );
  const entries = [...referencedValues, getStringMap(postBuild, 'substitute')]
    .flatMap((it) => Object.entries(it))
    // Flux removes the line breaks of a value.
    .map(([name, text]): [string, string] => [
      name,
      isEncrypted(text) ? hiddenValueFor(name) : text.replaceAll('\n', ''),
    ]);
  return {
    values: new Map(entries),
    absentSources,
    isStrict: context.flux.hasStrictVariables,
    isAlways: getString(postBuild, 'substituteStrategy') === 'Always',
  };
}

export function isDisabledFor({ object: { metadata } }: RenderedManifest): boolean {
  const labelsAndAnnotations = { ...metadata.labels, ...metadata.annotations };
  return labelsAndAnnotations['kustomize.toolkit.fluxcd.io/substitute'] === 'disabled';
}

export const isVariableName = (name: string): boolean => /^[a-z_]\w*$/i.test(name);

/** Applies the `postBuild` of a Kustomization to what it has built. */
export function substituteVariables(
  manifests: readonly RenderedManifest[],
  variables: Variables,
): Substituted & Pick<DeliveryContent, 'variables'> {
  const { absentSources } = variables;
  const hasVariables = variables.values.size > 0 || absentSources.length > 0;
  if (!(hasVariables || variables.isAlways)) return { manifests, errors: [], mistakes: [] };
  if (manifests.every(isDisabledFor))
    return { manifests, errors: [], mistakes: [], variables: { absentSources, uses: [] } };
  const invalidName = [...variables.values.keys()].find((it) => !isVariableName(it));
  if (invalidName !== undefined) {
    const message = `postBuild has the variable "${invalidName}", but a name may have only letters, digits and underscores`;
    return { manifests: [], errors: [{ type: 'unspecific', message }], mistakes: [] };
  }
  const uses: VariableUse[] = [];
  const results = manifests.map((it) => substituteIn(it, variables, (use) => uses.push(use)));
  return {
    manifests: results.flatMap((it) => it.manifests),
    errors: results.flatMap((it) => it.errors),
    mistakes: results.flatMap((it) => it.mistakes),
    variables: { absentSources, uses },
  };
}

export const labelOf = ({ object }: RenderedManifest): string =>
  `${object.kind} ${object.metadata.name ?? ''}`;

/**
 * A required source exists in the user's cluster, and may define any name. An optional one may not
 * exist at all, so a name that resembles a defined one is taken for a typo.
 */
const mayBeInAbsentSource = (name: string, { absentSources, values }: Variables): boolean =>
  absentSources.some(
    ({ isOptional }) => !isOptional || correctTypo(name, [...values.keys()]) === undefined,
  );

/** Most objects have no expression, and need not be written and parsed again. */
function hasExpression(value: Json | undefined): boolean {
  if (typeof value === 'string') return value.includes('${') || value.includes('$$');
  if (Array.isArray(value)) return value.some(hasExpression);
  return (
    isJsonObject(value) &&
    Object.keys(value).some((key) => hasExpression(key) || hasExpression(value[key]))
  );
}

function substituteIn(
  manifest: RenderedManifest,
  variables: Variables,
  onUse: (use: VariableUse) => void,
): Substituted {
  if (isDisabledFor(manifest) || !hasExpression(manifest.object))
    return { manifests: [manifest], errors: [], mistakes: [] };
  const undefinedNames = new Set<string>();
  const lookup = (name: string, isNeeded: boolean): string => {
    const objectLabel = labelOf(manifest);
    const value = variables.values.get(name);
    if (value !== undefined || !isNeeded) {
      onUse({ name, objectLabel, value: value === undefined ? 'default' : 'defined' });
      return value ?? '';
    }
    if (mayBeInAbsentSource(name, variables)) {
      const intended = correctTypo(name, [...variables.values.keys()]);
      onUse({ name, objectLabel, value: 'unknown', written: manifest.written, intended });
      return hiddenValueFor(name);
    }
    undefinedNames.add(name);
    return '';
  };
  const listMistakes = () =>
    [...undefinedNames].map((name) => describeUndefined(name, manifest, variables));
  try {
    // The quotes around a string decide what a quote or a backslash in a value means.
    const text = envsubst(stringifyYaml(manifest.object, { prefersSingleQuotes: true }), lookup);
    const object = readManifests(Buffer.from(text), manifest.source)[0]?.object ?? manifest.object;
    return { manifests: [{ ...manifest, object }], errors: [], mistakes: listMistakes() };
  } catch (error) {
    const message = describeError(error, manifest);
    const source = toSource(manifest.position);
    const errors = [{ type: 'unspecific', message, source, manifest } as const];
    return { manifests: [], errors, mistakes: listMistakes() };
  }
}

function describeError(error: unknown, { source }: RenderedManifest): string {
  if (error instanceof ManifestError) return `${source} is not valid YAML with its variables`;
  if (error instanceof ExpansionLimitError)
    return `${source}: postBuild exceeds its limit: ${error.message}`;
  if (!(error instanceof ExpressionError)) throw error;
  return `${source}: postBuild cannot substitute ${error.excerpt}: ${error.message}; to keep it for a shell, write $${error.excerpt}`;
}

function describeUndefined(
  name: string,
  manifest: RenderedManifest,
  variables: Variables,
): LikelyMistake {
  const { kind, metadata } = manifest.object;
  const effect = variables.isStrict ? 'Flux fails to build' : 'it is empty in';
  return {
    type: 'variable-not-expanded',
    use: { written: manifest.written, name },
    severity: variables.isStrict ? 'error' : 'warning',
    message: `postBuild does not define "${name}", so ${effect} ${kind} ${metadata.name ?? ''}`,
    advice:
      suggest(name, [...variables.values.keys()]) || `; to keep it for a shell, write $\${${name}}`,
    source: toSource(manifest.position),
  };
}
