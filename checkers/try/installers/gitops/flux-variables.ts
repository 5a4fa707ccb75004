// Replaces the `postBuild` variables of a Flux Kustomization in its manifests. For example, with
// `substitute: {count: "2"}`, the field `replicas: ${count}` becomes the number 2. The error
// `NotRendered` means that frontdesk cannot tell what Flux would apply.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution
import {
  getObject,
  getObjects,
  getString,
  getStringMap,
} from '../../../../apiserver/apimachinery/field-accessors.js';
import type { KubeObject } from '../../../../apiserver/apimachinery/kube-object.js';
import {
  ManifestError,
  readManifests,
  type SourceManifest,
} from '../../../../apiserver/apimachinery/manifest-reader.js';
import { stringifyYaml } from '../../../../apiserver/apimachinery/yaml/writer.js';
import { variableNotExpandedRule } from '../../rules/installation/variable-not-expanded.js';
import { problemOf } from '../../rules/rule.js';
import { hiddenValueFor } from '../../rules/shared/hidden-values.js';
import { correctTypo, suggest } from '../../rules/shared/suggest.js';
import { toSource } from '../../trial/origins.js';
import type { Delivery, GitOpsContext } from './delivery.js';
import { isEncrypted } from './encryption.js';
import { envsubst, ExpressionError } from './envsubst.js';
import { describeMissingData, readData, targetOf } from './flux-sources.js';
import type { NotRendered } from './not-rendered.js';

interface Variables {
  readonly values: ReadonlyMap<string, string>;
  /**
   * Set if the project lacks an optional ConfigMap or Secret of `substituteFrom`. The user's cluster
   * may have it, so this error is thrown for an undefined variable, unless it misspells a defined one.
   */
  readonly unknownSource: NotRendered | undefined;
  readonly isStrict: boolean;
  /** Whether defaults are substituted even if no variable is defined. */
  readonly isAlways: boolean;
}

type Substituted = Required<Pick<Delivery, 'manifests' | 'errors' | 'problems'>>;

/** @throws NotRendered if the project lacks a required ConfigMap or Secret of `substituteFrom`. */
export function readVariables(object: KubeObject, context: GitOpsContext): Variables {
  const postBuild = getObject(object, 'spec', 'postBuild');
  const references = getObjects(postBuild, 'substituteFrom');
  const referencedValues = references.map((it) => readData(it, object, context));
  const entries = [...referencedValues, getStringMap(postBuild, 'substitute')]
    .flatMap((it) => Object.entries(it))
    // Flux removes the line breaks of a value.
    .map(([name, text]): [string, string] => [
      name,
      isEncrypted(text) ? hiddenValueFor(name) : text.replaceAll('\n', ''),
    ]);
  const missingObject = references
    .map((it) => targetOf(it, object))
    .find((target) => context.trial.origins.findManifest(target) === undefined);
  return {
    values: new Map(entries),
    unknownSource: missingObject && describeMissingData(missingObject, context),
    isStrict: context.flux.hasStrictVariables,
    isAlways: getString(postBuild, 'substituteStrategy') === 'Always',
  };
}

function isDisabledFor({ object: { metadata } }: SourceManifest): boolean {
  const labelsAndAnnotations = { ...metadata.labels, ...metadata.annotations };
  return labelsAndAnnotations['kustomize.toolkit.fluxcd.io/substitute'] === 'disabled';
}

/** Applies the `postBuild` of a Kustomization to what it has built. @throws NotRendered */
export function substituteVariables(
  manifests: readonly SourceManifest[],
  variables: Variables,
): Substituted {
  const hasVariables = variables.values.size > 0 || variables.unknownSource !== undefined;
  if (!(hasVariables || variables.isAlways) || manifests.every(isDisabledFor))
    return { manifests, errors: [], problems: [] };
  const invalidName = [...variables.values.keys()].find((it) => !/^[a-z_]\w*$/i.test(it));
  if (invalidName !== undefined) {
    const message = `postBuild has the variable "${invalidName}", but a name may have only letters, digits and underscores`;
    return { manifests: [], errors: [{ type: 'unspecific', message }], problems: [] };
  }
  const results = manifests.map((manifest) => substituteIn(manifest, variables));
  return {
    manifests: results.flatMap((it) => it.manifests),
    errors: results.flatMap((it) => it.errors),
    problems: results.flatMap((it) => it.problems),
  };
}

function substituteIn(manifest: SourceManifest, variables: Variables): Substituted {
  if (isDisabledFor(manifest)) return { manifests: [manifest], errors: [], problems: [] };
  const undefinedNames = new Set<string>();
  const lookup = (name: string, isNeeded: boolean): string => {
    if (isNeeded && !variables.values.has(name)) {
      const isTypo = correctTypo(name, [...variables.values.keys()]) !== undefined;
      if (variables.unknownSource !== undefined && !isTypo) throw variables.unknownSource;
      undefinedNames.add(name);
    }
    return variables.values.get(name) ?? '';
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
