// Finds every unknown field and every value of a wrong type, where the server stops at the first.
// It corrects a copy of the object as well as it can, so that the server's rules can check the rest.
import type { Type } from '../../apiserver/apimachinery/compiled-type.ts';
import { cloneJson, setKey } from '../../apiserver/apimachinery/json/json.ts';
import {
  isJsonObject,
  type Json,
  type JsonObject,
} from '../../apiserver/apimachinery/kube-object.ts';
import {
  hasPlaceholder,
  isWithin,
  maxProblems,
  memberAt,
  parentOf,
  type FieldPath,
  type Problem,
} from './problem.ts';
import { guessField, resembles, type Scope } from './unknown-field.ts';
import { quote, type Subject } from './wording.ts';
import { explainMismatch, fitsType } from './wrong-type.ts';

interface DecodingOptions {
  /** Allows the directives of a strategic merge patch, such as `$patch`. */
  readonly isPatch: boolean;
  readonly isLiteral: boolean;
}

/** Text around a variable can become a number or a quantity, but not a list or a map. */
const mayBecome = (value: Json, { leaf }: Type): boolean =>
  typeof value === 'string' &&
  hasPlaceholder(value) &&
  (leaf !== undefined || /^\$\{[^}]*\}+$/.test(value));

export class Decoding {
  /** The corrected copy. All paths refer to it, except those of `problems`. */
  readonly object: JsonObject;
  readonly problems: Problem[] = [];
  /** The fields whose intended value is unknown. */
  readonly unknownValues: FieldPath[] = [];
  readonly #moves: { readonly from: FieldPath; readonly to: FieldPath }[] = [];
  readonly #scopes: Scope[] = [];
  readonly #subject: Subject;
  readonly #options: DecodingOptions;

  constructor(subject: Subject, type: Type, options: DecodingOptions) {
    this.#subject = subject;
    this.#options = options;
    this.object = cloneJson(subject.object);
    this.#decode(this.object, type, [], true);
  }

  /** Returns where a field of the corrected copy is in the manifest. */
  writtenPath(path: FieldPath): FieldPath {
    return this.#moves.reduceRight(
      (current, { from, to }) =>
        isWithin(current, to) ? [...from, ...current.slice(to.length)] : current,
      path,
    );
  }

  #report(problem: Problem): void {
    this.problems.push({ ...problem, path: this.writtenPath(problem.path) });
  }

  /** Returns the corrected value. Null stands for an unknown one, because it fits every type. */
  #decode(value: Json, type: Type, path: FieldPath, isStrict: boolean): Json {
    if (!fitsType(value, type)) return this.#correctType(value, type, path, isStrict);
    // Go's decoder for a nested schema of a CRD ignores unknown fields.
    if (type.objectsAs !== undefined && isJsonObject(value))
      return this.#decode(value, type.objectsAs, path, false);
    const { leaf, list, map } = type;
    if (leaf !== undefined) return value;
    if (Array.isArray(value) && list !== undefined)
      for (const [index, item] of value.entries())
        value[index] = this.#decode(item, list.item, [...path, index], isStrict);
    if (!isJsonObject(value) || map === undefined) return value;
    const scope = { path, type, object: value };
    for (const key of Object.keys(value)) {
      const memberType = map.isStruct ? map.fields.get(key)?.type : map.valueType;
      if (this.#options.isPatch && key.startsWith('$')) Reflect.deleteProperty(value, key);
      else if (memberType !== undefined) {
        this.#scopes.push(scope);
        const member = this.#decode(value[key] ?? null, memberType, [...path, key], isStrict);
        // In a map, the server would read a null as zero, and compare other values with it.
        if (member === null && value[key] !== null) Reflect.deleteProperty(value, key);
        else setKey(value, key, member);
        this.#scopes.pop();
      } else if (map.isStruct && !map.keepsUnknown && isStrict) this.#correctField(scope, key);
    }
    return value;
  }

  #correctType(value: Json, type: Type, path: FieldPath, isStrict: boolean): Json {
    const isUnknown = !this.#options.isLiteral && mayBecome(value, type);
    if (!isUnknown && this.problems.length < maxProblems) {
      const {
        code = 'wrong-type',
        predicate,
        hint,
        intended,
        changes,
      } = explainMismatch(value, type, path, this.#subject);
      this.#report({
        code,
        path,
        isUndecodable: true,
        needsCollection: type.leaf === undefined,
        message: `${this.#subject.field(path)} ${predicate}`,
        hint,
        changes,
      });
      if (Array.isArray(intended)) this.#moves.push({ from: path, to: [...path, 0] });
      if (intended !== undefined) return this.#decode(intended, type, path, isStrict);
    }
    this.unknownValues.push(path);
    return null;
  }

  /** Adds the map that a field belongs in, so that the field's siblings are sent there too. */
  #addOmittedMap(path: FieldPath): void {
    const parent = memberAt(this.object, parentOf(path));
    if (isJsonObject(parent)) setKey(parent, String(path.at(-1)), {});
    this.unknownValues.push(path);
  }

  #correctField(scope: Scope & { readonly object: JsonObject }, key: string): void {
    const subject = this.#subject;
    const path = [...scope.path, key];
    const value = scope.object[key] ?? null;
    // SOPS removes its own field when it decrypts the file.
    const isSopsMetadata =
      path.length === 1 && key === 'sops' && memberAt(value, ['mac']) !== undefined;
    const isIgnored = isSopsMetadata || this.problems.length >= maxProblems;
    const guess = isIgnored ? undefined : guessField(key, value, scope, this.#scopes, subject);
    Reflect.deleteProperty(scope.object, key);
    if (guess === undefined) return;
    const { hint, changes, target } = guess;
    const message = `unknown field ${quote(subject.key(key))} in ${subject.field(scope.path)}`;
    if (!hasPlaceholder(key))
      this.#report({ code: 'unknown-field', path, isAtKey: true, message, hint, changes });
    if (target === undefined) {
      // If the map has no known field at all, the missing ones are part of the same mistake.
      this.unknownValues.push(Object.keys(scope.object).length === 0 ? scope.path : path);
      return;
    }
    const to = [...target.scope.path, target.key];
    const parent = target.scope.object;
    if (parent === undefined) this.#addOmittedMap(target.scope.path);
    if (
      parent === undefined ||
      value === null ||
      (parent[target.key] ?? null) !== null ||
      !resembles(value, target.type)
    ) {
      this.unknownValues.push(to);
      return;
    }
    this.#moves.push({ from: path, to });
    parent[target.key] = this.#decode(value, target.type, to, true);
  }
}
