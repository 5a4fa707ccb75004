// Replaces the `postBuild` variables of a Flux Kustomization in its manifests. For example, with
// `substitute: {count: "2"}`, the field `replicas: ${count}` becomes the number 2. The error
// `NotRendered` means that frontdesk cannot tell what Flux would apply.
// https://fluxcd.io/flux/components/kustomize/kustomizations/#post-build-variable-substitution
import {
  getObject,
  getObjects,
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
import { suggest } from '../../rules/shared/suggest.js';
import { toSource } from '../../trial/origins.js';
import type { Delivery, GitOpsContext } from './delivery.js';
import { describeMissingData, readData, requirePlainText, targetOf } from './flux-sources.js';
import { NotRendered } from './not-rendered.js';

export interface Variables {
  readonly values: ReadonlyMap<string, string>;
  /**
   * Set if the project lacks an optional ConfigMap or Secret of `substituteFrom`. The user's cluster
   * may have it, so this error is thrown for a variable that would otherwise count as undefined.
   */
  readonly unknownSource: NotRendered | undefined;
}

/** @throws NotRendered if the project lacks a required ConfigMap or Secret of `substituteFrom`. */
export function readVariables(object: KubeObject, context: GitOpsContext): Variables {
  const postBuild = getObject(object, 'spec', 'postBuild');
  const references = getObjects(postBuild, 'substituteFrom');
  const referencedValues = references.map((it) => readData(it, object, context));
  const inlineValues = getStringMap(postBuild, 'substitute');
  const missingObject = references
    .map((it) => targetOf(it, object))
    .find((target) => context.trial.origins.findManifest(target) === undefined);
  return {
    values: new Map([...referencedValues, inlineValues].flatMap((it) => Object.entries(it))),
    unknownSource: missingObject && describeMissingData(missingObject, context),
  };
}

/** Matches `$$`, which stands for a literal `$`, and `${…}`, whose content it captures. */
const escapeOrExpression = /\$\$|\$\{([^}]*)\}/g;
/** Matches the supported content of `${…}`, such as `count`, `count:=2` and `count:-2`. */
const nameWithDefault = /^(\w+)(?::?[=-]([^$]*))?$/;

/** `undefinedNames` are the variables that have neither a value nor a default. */
function replaceInText(
  { object, source }: SourceManifest,
  { values, unknownSource }: Variables,
): { text: string; undefinedNames: string[] } {
  const undefinedNames = new Set<string>();
  const text = stringifyYaml(object).replace(escapeOrExpression, (match, expression?: string) => {
    if (expression === undefined) return '$';
    const [, name, fallback] = nameWithDefault.exec(expression) ?? [];
    if (name === undefined) throw new NotRendered(`${match} in ${source} is not evaluated`);
    if (!values.has(name) && fallback === undefined) {
      if (unknownSource !== undefined) throw unknownSource;
      undefinedNames.add(name);
    }
    // This throws NotRendered for a value that SOPS has encrypted.
    const value = requirePlainText(values.get(name) ?? '');
    return value === '' ? (fallback ?? '') : value;
  });
  return { text, undefinedNames: [...undefinedNames] };
}

/** As in Flux, an undefined variable becomes an empty string. @throws NotRendered */
export function substitute(
  manifest: SourceManifest,
  variables: Variables,
): Required<Pick<Delivery, 'manifests' | 'errors' | 'problems'>> {
  const { kind, metadata } = manifest.object;
  const labelsAndAnnotations = { ...metadata.labels, ...metadata.annotations };
  const hasVariables = variables.values.size > 0 || variables.unknownSource !== undefined;
  const isDisabled = labelsAndAnnotations['kustomize.toolkit.fluxcd.io/substitute'] === 'disabled';
  if (!hasVariables || isDisabled) return { manifests: [manifest], errors: [], problems: [] };

  const { text, undefinedNames } = replaceInText(manifest, variables);
  const source = toSource(manifest.position);
  const problems = undefinedNames.map((name) =>
    problemOf(variableNotExpandedRule, {
      message: `postBuild does not define "${name}", so it is empty in ${kind} ${metadata.name ?? ''}`,
      advice:
        suggest(name, [...variables.values.keys()]) ||
        `; to keep it for a shell, write $\${${name}}`,
      source,
    }),
  );
  try {
    const object = readManifests(Buffer.from(text), manifest.source)[0]?.object ?? manifest.object;
    return { manifests: [{ ...manifest, object }], errors: [], problems };
  } catch (error) {
    if (!(error instanceof ManifestError)) throw error;
    const message = `${manifest.source} is not valid YAML with its variables`;
    // With every variable defined, the manifest may still be valid in Flux, whose YAML writer can
    // quote strings differently. So that is not reported as an error.
    if (undefinedNames.length === 0) throw new NotRendered(message);
    return { manifests: [], errors: [{ type: 'unspecific', message, source }], problems };
  }
}
