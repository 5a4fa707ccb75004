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
} from '../../../../../apiserver/apimachinery/field-accessors.js';
import { stringifyJson } from '../../../../../apiserver/apimachinery/json/json.js';
import type { KubeObject } from '../../../../../apiserver/apimachinery/kube-object.js';
import {
  ManifestError,
  readManifests,
  type SourceManifest,
} from '../../../../../apiserver/apimachinery/manifest-reader.js';
import { stringifyYaml } from '../../../../../apiserver/apimachinery/yaml/writer.js';
import { append } from '../../../../append.js';
import { variableNotExpandedRule } from '../../../rules/installation/variable-not-expanded.js';
import { problemOf, type RuleProblem, type Target } from '../../../rules/rule.js';
import { hiddenValueFor } from '../../../rules/shared/hidden-values.js';
import { correctTypo, suggest } from '../../../rules/shared/suggest.js';
import { toSource } from '../../../trial/origins.js';
import type {
  Delivery,
  DeliveryContent,
  GitOpsContext,
  UsedVariables,
  VariableUse,
} from '../model/delivery.js';
import { isEncrypted } from '../model/encryption.js';
import { NotRendered } from '../model/not-rendered.js';
import { describeMissingData, readData, targetOf } from '../render/flux-sources.js';
import { envsubst, ExpansionLimitError, ExpressionError } from './envsubst.js';

interface Variables {
  readonly values: ReadonlyMap<string, string>;
  readonly absentSources: UsedVariables['absentSources'];
  readonly isStrict: boolean;
  /** Whether defaults are substituted even if no variable is defined. */
  readonly isAlways: boolean;
}

type Substituted = Required<Pick<DeliveryContent, 'manifests' | 'errors' | 'problems'>>;

export const describeAbsence = ({ kind, name }: Target): string =>
  `it needs ${kind} "${name}", which is not in the project; pass it with -f`;

/** @throws NotRendered if the name of a required source is a likely mistake. */
export function readVariables(object: KubeObject, context: GitOpsContext): Variables {
  const postBuild = getObject(object, 'spec', 'postBuild');
  const references = getObjects(postBuild, 'substituteFrom');
  const absentSources = references
    .map((it) => ({ ...targetOf(it, object), isOptional: getBool(it, 'optional') }))
    .filter((it) => context.trial.origins.findManifest(it) === undefined);
  for (const { isOptional, ...target } of absentSources) {
    const error = describeMissingData(target, context);
    if (!isOptional && error.problem !== undefined) throw error;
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

function isDisabledFor({ object: { metadata } }: SourceManifest): boolean {
  const labelsAndAnnotations = { ...metadata.labels, ...metadata.annotations };
  return labelsAndAnnotations['kustomize.toolkit.fluxcd.io/substitute'] === 'disabled';
}

/** Applies the `postBuild` of a Kustomization to what it has built. */
export function substituteVariables(
  manifests: readonly SourceManifest[],
  variables: Variables,
): Substituted & Pick<DeliveryContent, 'variables'> {
  const { absentSources } = variables;
  const hasVariables = variables.values.size > 0 || absentSources.length > 0;
  if (!(hasVariables || variables.isAlways)) return { manifests, errors: [], problems: [] };
  if (manifests.every(isDisabledFor))
    return { manifests, errors: [], problems: [], variables: { absentSources, uses: [] } };
  const invalidName = [...variables.values.keys()].find((it) => !/^[a-z_]\w*$/i.test(it));
  if (invalidName !== undefined) {
    const message = `postBuild has the variable "${invalidName}", but a name may have only letters, digits and underscores`;
    return { manifests: [], errors: [{ type: 'unspecific', message }], problems: [] };
  }
  const uses: VariableUse[] = [];
  const results = manifests.map((it) => substituteIn(it, variables, (use) => uses.push(use)));
  return {
    manifests: results.flatMap((it) => it.manifests),
    errors: results.flatMap((it) => it.errors),
    problems: results.flatMap((it) => it.problems),
    variables: { absentSources, uses },
  };
}

const labelOf = ({ object }: SourceManifest): string =>
  `${object.kind} ${object.metadata.name ?? ''}`;

/**
 * A required source exists in the user's cluster, and may define any name. An optional one may not
 * exist at all, so a name that resembles a defined one is taken for a typo.
 */
const mayBeInAbsentSource = (name: string, { absentSources, values }: Variables): boolean =>
  absentSources.some(
    ({ isOptional }) => !isOptional || correctTypo(name, [...values.keys()]) === undefined,
  );

function substituteIn(
  manifest: SourceManifest,
  variables: Variables,
  onUse: (use: VariableUse) => void,
): Substituted {
  if (isDisabledFor(manifest)) return { manifests: [manifest], errors: [], problems: [] };
  const undefinedNames = new Set<string>();
  const lookup = (name: string, isNeeded: boolean): string => {
    const objectLabel = labelOf(manifest);
    const value = variables.values.get(name);
    if (value !== undefined || !isNeeded) {
      onUse({ name, objectLabel, value: value === undefined ? 'default' : 'defined' });
      return value ?? '';
    }
    if (mayBeInAbsentSource(name, variables)) {
      onUse({ name, objectLabel, value: 'unknown' });
      return hiddenValueFor(name);
    }
    undefinedNames.add(name);
    return '';
  };
  const listProblems = () =>
    [...undefinedNames].map((name) => describeUndefined(name, manifest, variables));
  try {
    // The quotes around a string decide what a quote or a backslash in a value means.
    const text = envsubst(stringifyYaml(manifest.object, { prefersSingleQuotes: true }), lookup);
    const object = readManifests(Buffer.from(text), manifest.source)[0]?.object ?? manifest.object;
    return { manifests: [{ ...manifest, object }], errors: [], problems: listProblems() };
  } catch (error) {
    const message = describeError(error, manifest);
    const errors = [{ type: 'unspecific', message, source: toSource(manifest.position) } as const];
    return { manifests: [], errors, problems: listProblems() };
  }
}

function describeError(error: unknown, { source }: SourceManifest): string {
  if (error instanceof ManifestError) return `${source} is not valid YAML with its variables`;
  if (error instanceof ExpansionLimitError)
    return `${source}: postBuild exceeds its limit: ${error.message}`;
  if (!(error instanceof ExpressionError)) throw error;
  return `${source}: postBuild cannot substitute ${error.excerpt}: ${error.message}; to keep it for a shell, write $${error.excerpt}`;
}

function describeUndefined(name: string, manifest: SourceManifest, variables: Variables) {
  const { kind, metadata } = manifest.object;
  const effect = variables.isStrict ? 'Flux fails to build' : 'it is empty in';
  return problemOf(variableNotExpandedRule, {
    severity: variables.isStrict ? 'error' : 'warning',
    message: `postBuild does not define "${name}", so ${effect} ${kind} ${metadata.name ?? ''}`,
    advice:
      suggest(name, [...variables.values.keys()]) || `; to keep it for a shell, write $\${${name}}`,
    source: toSource(manifest.position),
  });
}

/**
 * An upgrade is meaningful only if both versions have the same substitutes.
 * @throws NotRendered if the change needs a further absent source, or if the value of a variable is
 * known in only one version.
 */
export function requireSameSubstitutes(
  { variables }: DeliveryContent,
  earlier: DeliveryContent,
): void {
  if (variables === undefined || earlier.locations.length === 0) return;
  const { absentSources: oldSources = [], uses: oldUses = [] } = earlier.variables ?? {};
  const added = variables.absentSources.find(
    ({ kind, name, isOptional }) =>
      !isOptional && !oldSources.some((it) => it.kind === kind && it.name === name),
  );
  if (added !== undefined) throw new NotRendered(describeAbsence(added));
  const namesWith = (value: VariableUse['value'], uses: readonly VariableUse[]): string[] =>
    uses.filter((it) => it.value === value).map(({ name }) => name);
  for (const [unknownIn, definedIn, [source], version] of [
    [variables.uses, oldUses, variables.absentSources, 'new'],
    [oldUses, variables.uses, oldSources, 'old'],
  ] as const) {
    const defined = new Set(namesWith('defined', definedIn));
    const name = namesWith('unknown', unknownIn).find((it) => defined.has(it));
    if (name !== undefined && source !== undefined)
      throw new NotRendered(
        `the ${version} value of "${name}" is unknown: ${describeAbsence(source)}`,
      );
  }
}

/** Reports each variable that the old version replaced in an object, and that now stays as typed. */
export function listUnsubstituted(
  deliveries: readonly Delivery[],
  oldDeliveries: readonly Delivery[],
): RuleProblem[] {
  const oldUses = new Map<string, (VariableUse & { readonly key: string })[]>();
  for (const { key, variables } of oldDeliveries)
    for (const use of variables?.uses ?? []) append(oldUses, use.objectLabel, { ...use, key });
  // An object may have moved to another Kustomization. A namesake in a third one is not that object.
  const hasObject = (all: readonly Delivery[], key: string, label: string): boolean =>
    all.some((it) => it.key === key && it.manifests.some((each) => labelOf(each) === label));
  return deliveries
    .filter(({ variables, policy }) => variables === undefined && policy.tool === 'Flux')
    .flatMap(({ key, object, manifests }) =>
      manifests.flatMap((manifest) => {
        const label = labelOf(manifest);
        const uses = (oldUses.get(label) ?? []).filter(
          (it) => it.key === key || !hasObject(deliveries, it.key, label),
        );
        if (uses.length === 0 || isDisabledFor(manifest)) return [];
        const text = stringifyJson(manifest.object);
        const remaining = new Set(text.match(/(?<=\$\{#?)\w+/g));
        return [...new Set(uses.map(({ name }) => name))]
          .filter((name) => remaining.has(name))
          .map((name) =>
            problemOf(variableNotExpandedRule, {
              object,
              message: `\${${name}} now stays as typed in ${label}, because postBuild defines no variable`,
              advice: '; restore postBuild, or write the value in its place',
              source: toSource(manifest.position),
            }),
          );
      }),
    );
}
