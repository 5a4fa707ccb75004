// Compares the `spec` of a Flux or Argo CD object with the table of its kind's fields.
import { stringifyJson } from '../../../apiserver/apimachinery/json/json.ts';
import { getObject, getString, isSet } from '../../../apiserver/apimachinery/field-accessors.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubeObject,
} from '../../../apiserver/apimachinery/kube-object.ts';
import type { FieldPath } from '../../../client/diagnostics/problem.ts';
import { findMisspelled } from '../../../client/diagnostics/wording.ts';

/**
 * Each text lists paths, separated by spaces. `a.{b,c}` stands for `a.b` and `a.c`. A path goes
 * through lists, and covers everything below it.
 */
export interface FieldTable {
  readonly honored: string;
  /** These cannot change the result of a check, as an interval cannot. */
  readonly withoutEffect: string;
  /** The report lists these under "Not checked", like a field that is not in the table. */
  readonly notChecked: string;
  /** The top-level fields that the kind's CRD requires, and those that it limits to a duration. */
  readonly required?: string;
  readonly durations?: string;
}

export const expandPaths = (text: string): string[] =>
  (text.match(/\S+/g) ?? []).flatMap((path) => {
    const [, parent, names] = /^(.*)\{(.*)\}$/.exec(path) ?? [];
    return names === undefined ? path : names.split(',').map((name) => `${parent ?? ''}${name}`);
  });

export interface UncheckedField {
  /** For example, `install.timeout`. */
  readonly path: string;
  /** The keys and indexes that lead to it from the object. */
  readonly at: FieldPath;
  /** The known field that an unknown one resembles. */
  readonly intended?: string | undefined;
}

export function listUncheckedFields(object: JsonObject, table: FieldTable): UncheckedField[] {
  const notChecked = expandPaths(table.notChecked);
  const known = [...expandPaths(`${table.honored} ${table.withoutEffect}`), ...notChecked];
  function* visit(
    value: Json | undefined,
    prefix: string,
    parent: FieldPath,
  ): Iterable<UncheckedField> {
    if (Array.isArray(value))
      for (const [index, item] of value.entries()) yield* visit(item, prefix, [...parent, index]);
    if (!isJsonObject(value)) return;
    const names = known
      .filter((path) => path.startsWith(prefix))
      .map((path) => path.slice(prefix.length).replace(/\..*/, ''));
    for (const [name, member] of Object.entries(value)) {
      const path = prefix + name;
      const at = [...parent, name];
      if (notChecked.includes(path)) yield { path, at };
      else if (!names.includes(name)) yield { path, at, intended: findMisspelled(name, names) };
      else if (!known.includes(path)) yield* visit(member, `${path}.`, at);
    }
  }
  return [...visit(getObject(object, 'spec'), '', ['spec'])];
}

const duration = /^(\d+(\.\d+)?(ms|s|m|h))+$/;

export function listInvalidFields(
  object: KubeObject,
  { required = '', durations = '' }: FieldTable,
): string[] {
  const spec = getObject(object, 'spec') ?? {};
  const missing = expandPaths(required).filter((name) => (spec[name] ?? undefined) === undefined);
  const invalid = expandPaths(durations).filter(
    (name) => isSet(spec, name) && !duration.test(getString(spec, name)),
  );
  return [
    ...missing.map((name) => `spec.${name} is required`),
    ...invalid.map(
      (name) =>
        `spec.${name} is ${stringifyJson(spec[name] ?? null)}, which is not a duration in ms, s, m or h`,
    ),
  ];
}
