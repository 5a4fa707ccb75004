// Validates an applied configuration against its type, with errors such as `.spec.foo: field not
// declared in schema`. The rules and messages are those of structured-merge-diff's typed package.
import { maxErrorCharacters } from '../../apimachinery/api-error.ts';
import { maxFieldErrors } from '../../apimachinery/validation/field-error.ts';
import { isJsonObject, type Json, type JsonObject } from '../../apimachinery/kube-object.ts';
import { redactIfSecret } from '../../apimachinery/redacted.ts';
import type {
  ListType,
  MapType,
  ScalarType,
  Type,
  UnknownFields,
} from '../../apimachinery/compiled-type.ts';
import { goKind, goType, goValue } from './go-format.ts';
import { displayElement } from './path-element.ts';
import { resolveValueKind, ListItemError, itemElement } from './typed-value.ts';

interface TypeCheckOptions {
  readonly unknownFields?: UnknownFields | undefined;
  /** A stored list may have two items with one key, but an applied one may not. */
  readonly allowsDuplicates?: boolean;
}

/** Returns the type errors, up to the same limits as other validation errors. */
export function typeErrors(
  type: Type,
  value: Json,
  options: TypeCheckOptions = {},
): readonly string[] {
  const check = new TypeCheck(isJsonObject(value) ? value : {}, options);
  check.value(type, value, () => '');
  return check.errors;
}

export const formatTypeErrors = (errors: readonly string[]): string =>
  (errors.length === 1 ? errors : ['errors:', ...errors]).join('\n  ');

/** A lazy path, because formatting a keyed list item costs more than checking it. */
type LazyPath = () => string;

class TypeCheck {
  readonly errors: string[] = [];
  readonly #formatValue: (value: Json) => string;
  readonly #options: TypeCheckOptions;
  #characters = 0;

  /** Redacts the values of a Secret in messages. An unquoted numeric password is a type error. */
  constructor(configuration: JsonObject, options: TypeCheckOptions) {
    this.#options = options;
    this.#formatValue = (value) => redactIfSecret(configuration, () => goValue(value));
  }

  value(type: Type, value: Json, path: LazyPath): void {
    if (this.#isFull) return;
    switch (resolveValueKind(type, value)) {
      case 'map':
        if (value === null || type.map === undefined) return;
        if (isJsonObject(value)) this.#fields(type.map, value, path);
        else this.#report(path, `expected map, got &{${this.#formatValue(value)}}`);
        return;
      case 'list':
        if (value === null || type.list === undefined) return;
        if (Array.isArray(value)) this.#items(type.list, value, path);
        else this.#report(path, `expected list, got &{${this.#formatValue(value)}}`);
        return;
      case 'scalar': {
        const message = scalarError(type.scalar ?? 'untyped', value, this.#formatValue);
        if (message !== undefined) this.#report(path, message);
      }
    }
  }

  get #isFull(): boolean {
    return this.errors.length >= maxFieldErrors || this.#characters > maxErrorCharacters;
  }

  #report(path: LazyPath, message: string): void {
    const location = path();
    const text = location === '' ? message : `${location}: ${message}`;
    this.errors.push(text);
    this.#characters += text.length;
  }

  #fields(map: MapType, value: JsonObject, path: LazyPath): void {
    for (const name of Object.keys(value)) {
      if (this.#isFull) return;
      const fieldValue = value[name];
      if (fieldValue === undefined) continue;
      const type = map.fields.get(name)?.type ?? map.valueType;
      if (type === undefined || this.#options.unknownFields?.get(value)?.includes(name) === true)
        this.#report(() => `${path()}.${name}`, 'field not declared in schema');
      else this.value(type, fieldValue, () => `${path()}.${name}`);
    }
  }

  #items(list: ListType, value: readonly Json[], path: LazyPath): void {
    const type = list.item;
    if (list.kind === 'atomic') {
      for (const [index, item] of value.entries())
        this.value(type, item, () => `${path()}[${index}]`);
      return;
    }
    const seen = new Set<string>();
    for (const [index, item] of value.entries()) {
      if (this.#isFull) return;
      const element = this.#elementOf(list, item, path, index);
      if (element === undefined) continue;
      const display = (): string => displayElement(element);
      if (seen.has(element) && this.#options.allowsDuplicates !== true)
        this.#report(path, `duplicate entries for key ${display()}`);
      seen.add(element);
      this.value(type, item, () => path() + display());
    }
  }

  #elementOf(list: ListType, item: Json, path: LazyPath, index: number): string | undefined {
    try {
      return itemElement(list, item);
    } catch (error) {
      if (!(error instanceof ListItemError)) throw error;
      this.#report(path, `element ${index}: ${error.message}`);
      return undefined;
    }
  }
}

function scalarError(
  type: ScalarType,
  value: Json,
  formatValue: (value: Json) => string,
): string | undefined {
  const kind = goKind(value);
  const isNumber = kind === 'int64' || kind === 'float64';
  if (value === null) return undefined;
  switch (type) {
    case 'numeric':
      return isNumber ? undefined : `expected numeric (int or float), got ${goType(value)}`;
    case 'string':
      return kind === 'string'
        ? undefined
        : `expected string, got &value.valueUnstructured{Value:${formatValue(value)}}`;
    case 'boolean':
      return kind === 'bool' ? undefined : `expected boolean, got &{${formatValue(value)}}`;
    case 'untyped':
      return typeof value === 'object'
        ? `expected any scalar, got &{${formatValue(value)}}`
        : undefined;
  }
}
