// Finds a misspelled kind or field, or a malformed reference, in a Flux or Argo CD object whose CRD
// is not available. A typo such as `dependOn` would otherwise silently disable a check. A name that
// resembles no known one is accepted, because it may be newer than our tables.
import { getObject, getString } from '../../../apiserver/apimachinery/field-accessors.js';
import { keyPath } from '../../../apiserver/apimachinery/json/util.js';
import {
  isJsonObject,
  parseApiVersion,
  type Json,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import {
  findPaths,
  hasPlaceholder,
  memberAt,
  setTo,
  type FieldPath,
} from '../../../client/diagnostics/problem.js';
import { isTypoOf } from '../../../client/diagnostics/unknown-kind.js';
import { findMisspelled, quote } from '../../../client/diagnostics/wording.js';
import {
  applicationFields,
  fluxKustomizationFields,
  helmReleaseFields,
  referenceField,
} from '../../repository/model/delivery-fields.js';
import { listUncheckedFields, type FieldTable } from '../../repository/model/spec-fields.js';
import type { Problem } from '../../../client/diagnostics/problem.js';

const groupsByKind: ReadonlyMap<string, string> = new Map([
  ['Kustomization', 'kustomize.toolkit.fluxcd.io'],
  ['HelmRelease', 'helm.toolkit.fluxcd.io'],
  ['GitRepository', 'source.toolkit.fluxcd.io'],
  ['HelmRepository', 'source.toolkit.fluxcd.io'],
  ['OCIRepository', 'source.toolkit.fluxcd.io'],
  ['Application', 'argoproj.io'],
  ['ApplicationSet', 'argoproj.io'],
]);

const fieldsByKind: Readonly<Record<string, FieldTable>> = {
  Kustomization: fluxKustomizationFields,
  HelmRelease: helmReleaseFields,
  Application: applicationFields,
  ApplicationSet: applicationFields,
};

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
  if (knownGroup === group)
    return [...checkFields(object, kind), ...checkReferenceTypes(object, kind)];
  if (findMisspelled(group, [knownGroup]) === undefined) return [];
  const message = `unknown API group ${quote(group)}`;
  const hint = `did you mean "${knownGroup}"?`;
  return [{ code: 'unknown-kind', severity: 'warning', path: ['apiVersion'], message, hint }];
}

const checkKind = (kind: string, group: string): Problem[] =>
  [...groupsByKind]
    .filter(([known, knownGroup]) => knownGroup === group && isTypoOf(kind, known))
    .map(([intended]) => ({
      code: 'unknown-kind',
      path: ['kind'],
      message: `unknown kind ${quote(kind)}`,
      hint: `did you mean "${intended}"?`,
      changes: [setTo(intended)],
    }));

function checkFields(object: JsonObject, kind: string): Problem[] {
  const table = fieldsByKind[kind];
  if (table === undefined) return [];
  const parent = kind === 'ApplicationSet' ? ['spec', 'template'] : [];
  const delivery = memberAt(object, parent);
  if (!isJsonObject(delivery)) return [];
  return listUncheckedFields(delivery, table).flatMap(({ at, intended }): Problem[] =>
    intended === undefined
      ? []
      : [
          {
            code: 'unknown-field',
            severity: 'warning',
            path: [...parent, ...at],
            isAtKey: true,
            message: `unknown field ${quote(String(at.at(-1)))} in ${kind} ${getString(object, 'metadata', 'name')}`,
            hint: `did you mean "${intended}"?`,
            changes: [{ type: 'rename', key: intended }],
          },
        ],
  );
}

const referenceList = /^spec\.(?:dependsOn|valuesFrom|postBuild\.substituteFrom)$/;

/**
 * Reports a reference that is not a map, as in `dependsOn: [db]`. No version of Flux accepts that.
 */
function checkReferenceTypes(object: JsonObject, kind: string): Problem[] {
  if (kind !== 'Kustomization' && kind !== 'HelmRelease') return [];
  const isMalformed = (value: Json | undefined, path: FieldPath): boolean => {
    if (value === null || hasPlaceholder(value)) return false;
    const field = path.join('.');
    return referenceList.test(field)
      ? !Array.isArray(value)
      : referenceField.test(field) && !isJsonObject(value);
  };
  return findPaths({ ...getObject(object, 'spec'), values: null }, ['spec'], isMalformed).map(
    (path) => {
      const isList = referenceList.test(path.join('.'));
      const reference = path[1] === 'dependsOn' ? '{name: NAME}' : '{kind: KIND, name: NAME}';
      return {
        code: 'wrong-type',
        path,
        message: `${keyPath(path)} of ${kind} ${getString(object, 'metadata', 'name')} must be a ${isList ? 'list' : 'map'}`,
        hint: `write ${isList ? `[${reference}]` : reference}`,
      };
    },
  );
}
