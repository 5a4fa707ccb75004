// Finds typos in a Flux or Argo CD object whose CRD is not available, so that no schema checks it:
// - a misspelled kind or API group, such as `kind: HelmRelase`
// - a misspelled field, such as `dependOn`, which would silently disable the check of `dependsOn`
// - a reference of the wrong type, such as `dependsOn: [db]` for `dependsOn: [{name: db}]`
//
// The known fields come from the tables in repository/model/delivery-fields.ts. A name that
// resembles no known one is accepted, because a newer version of Flux or Argo CD may have added it.
import { getObject, getString } from '../../../apiserver/apimachinery/field-accessors.ts';
import { keyPath } from '../../../apiserver/apimachinery/json/util.ts';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import {
  findPaths,
  hasPlaceholder,
  memberAt,
  setTo,
  type FieldPath,
} from '../../../client/diagnostics/problem.ts';
import { isTypoOf } from '../../../client/diagnostics/unknown-kind.ts';
import { findMisspelled, quote } from '../../../client/diagnostics/wording.ts';
import {
  applicationFields,
  fluxKustomizationFields,
  helmReleaseFields,
  referenceField,
} from '../../repository/model/delivery-fields.ts';
import { listUncheckedFields, type FieldTable } from '../../repository/model/spec-fields.ts';
import type { Problem } from '../../../client/diagnostics/problem.ts';

const groupsByKind: ReadonlyMap<string, string> = new Map([
  ['Kustomization', 'kustomize.toolkit.fluxcd.io'],
  ['HelmRelease', 'helm.toolkit.fluxcd.io'],
  ['GitRepository', 'source.toolkit.fluxcd.io'],
  ['HelmRepository', 'source.toolkit.fluxcd.io'],
  ['OCIRepository', 'source.toolkit.fluxcd.io'],
  ['Application', 'argoproj.io'],
  ['ApplicationSet', 'argoproj.io'],
]);

/** The known fields of each kind. For an ApplicationSet, they are those of its `spec.template`. */
const fieldsByKind: Readonly<Record<string, FieldTable>> = {
  Kustomization: fluxKustomizationFields,
  HelmRelease: helmReleaseFields,
  Application: applicationFields,
  ApplicationSet: applicationFields,
};

/** Whether an object is of a Flux or Argo CD kind whose fields this file checks. */
export const isDeliveryKind = ({
  apiVersion,
  kind,
}: {
  apiVersion: string;
  kind: string;
}): boolean => kind in fieldsByKind && groupsByKind.get(kind) === parseApiVersion(apiVersion).group;

export function findMisspellings(object: JsonObject): Problem[] {
  const kind = getString(object, 'kind');
  const { group } = parseApiVersion(getString(object, 'apiVersion'));
  const knownGroup = groupsByKind.get(kind);
  if (knownGroup === undefined) return checkKind(kind, group);
  if (knownGroup !== group) return checkGroup(group, knownGroup);
  return [...checkFields(object, kind), ...checkReferenceTypes(object, kind)];
}

/**
 * Reports an API group that resembles the kind's known group. Any other group is accepted, because
 * other projects also have kinds such as `Application`.
 */
function checkGroup(group: string, knownGroup: string): Problem[] {
  if (findMisspelled(group, [knownGroup]) === undefined) return [];
  const message = `unknown API group ${quote(group)}`;
  const hint = `did you mean "${knownGroup}"?`;
  return [{ code: 'unknown-kind', severity: 'warning', path: ['apiVersion'], message, hint }];
}

/** Reports an unknown kind that resembles a known kind of the same API group. */
const checkKind = (kind: string, group: string): Problem[] =>
  [...groupsByKind]
    .filter(([knownKind, knownGroup]) => knownGroup === group && isTypoOf(kind, knownKind))
    .map(([intended]) => ({
      code: 'unknown-kind',
      path: ['kind'],
      message: `unknown kind ${quote(kind)}`,
      hint: `did you mean "${intended}"?`,
      changes: [setTo(intended)],
    }));

/** Reports each unknown field that resembles a known one. */
function checkFields(object: JsonObject, kind: string): Problem[] {
  const table = fieldsByKind[kind];
  if (table === undefined) return [];
  const checkedPath = kind === 'ApplicationSet' ? ['spec', 'template'] : [];
  const checkedPart = memberAt(object, checkedPath);
  if (!isJsonObject(checkedPart)) return [];
  return listUncheckedFields(checkedPart, table).flatMap(({ at, intended }): Problem | [] => {
    if (intended === undefined) return [];
    const field = String(at.at(-1));
    return {
      code: 'unknown-field',
      severity: 'warning',
      path: [...checkedPath, ...at],
      isAtKey: true,
      message: `unknown field ${quote(field)} in ${kind} ${getString(object, 'metadata', 'name')}`,
      hint: `did you mean "${intended}"?`,
      changes: [{ type: 'rename', key: intended }],
    };
  });
}

/** Matches a list such as `spec.dependsOn`. `referenceField` matches `spec.dependsOn.0`. */
const referenceList = /^spec\.(?:dependsOn|valuesFrom|postBuild\.substituteFrom)$/;

/**
 * Reports a reference that is not a map, as in `dependsOn: [db]`, and a list of references that is
 * not a list, as in `dependsOn: {name: db}`. No version of Flux accepts either.
 */
function checkReferenceTypes(object: JsonObject, kind: string): Problem[] {
  if (kind !== 'Kustomization' && kind !== 'HelmRelease') return [];
  const hasWrongType = (value: Json | undefined, path: FieldPath): boolean => {
    // A variable such as `${DEPENDENCIES}` may expand to the right type.
    if (value === null || hasPlaceholder(value)) return false;
    const field = path.join('.');
    return referenceList.test(field)
      ? !Array.isArray(value)
      : referenceField.test(field) && !isJsonObject(value);
  };
  // A chart's values may be large and have no references, so they are not searched.
  const specWithoutValues = { ...getObject(object, 'spec'), values: null };
  return findPaths(specWithoutValues, ['spec'], hasWrongType).map((path) => {
    const needsList = referenceList.test(path.join('.'));
    const example = path[1] === 'dependsOn' ? '{name: NAME}' : '{kind: KIND, name: NAME}';
    const name = getString(object, 'metadata', 'name');
    return {
      code: 'wrong-type',
      path,
      message: `${keyPath(path)} of ${kind} ${name} must be a ${needsList ? 'list' : 'map'}`,
      hint: `write ${needsList ? `[${example}]` : example}`,
    };
  });
}
