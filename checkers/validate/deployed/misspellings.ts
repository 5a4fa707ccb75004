// Finds a misspelled kind or field in a Flux or Argo CD object that has no CRD. Either would turn off
// the check of what the object delivers. A name that resembles none may be newer than our tables.
import { getString } from '../../../apiserver/apimachinery/field-accessors.js';
import {
  isJsonObject,
  parseApiVersion,
  type JsonObject,
} from '../../../apiserver/apimachinery/kube-object.js';
import { memberAt, setTo } from '../../../client/diagnostics/problem.js';
import { isTypoOf } from '../../../client/diagnostics/unknown-kind.js';
import { findMisspelled, quote } from '../../../client/diagnostics/wording.js';
import {
  applicationFields,
  fluxKustomizationFields,
  helmReleaseFields,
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

export function findMisspellings(object: JsonObject): Problem[] {
  const kind = getString(object, 'kind');
  const { group } = parseApiVersion(getString(object, 'apiVersion'));
  const knownGroup = groupsByKind.get(kind);
  if (knownGroup === undefined) return checkKind(kind, group);
  if (knownGroup === group) return checkFields(object, kind);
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
