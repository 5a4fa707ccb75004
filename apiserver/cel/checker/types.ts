// CEL types and their string representations.
/** The schema's limit on characters, items or properties, used for cost estimation. */
interface Sized {
  readonly maxSize?: number;
}

export interface ObjectType extends Sized {
  readonly kind: 'object';
  readonly name: string;
  /**
   * Returns the type of a field, or undefined if there is no such field. It is lazy because schemas
   * can be recursive.
   */
  readonly fieldType: (name: string) => Type | undefined;
}

export type Type =
  | (Sized & { readonly kind: 'simple'; readonly name: SimpleName })
  | (Sized & { readonly kind: 'list'; readonly item: Type })
  | (Sized & { readonly kind: 'map'; readonly key: Type; readonly value: Type })
  /** The type of a type value. `of` is the type that it denotes, if that is known. */
  | { readonly kind: 'type'; readonly of: Type | undefined }
  /**
   * `optional_type(T)`, or an opaque library type such as `net.IP`. `of` has the type arguments.
   */
  | { readonly kind: 'abstract'; readonly name: string; readonly of: readonly Type[] }
  | { readonly kind: 'parameter'; readonly name: string }
  | ObjectType;

export type SimpleName =
  | 'dyn'
  | 'any'
  | 'error'
  | 'null'
  | 'bool'
  | 'int'
  | 'uint'
  | 'double'
  | 'string'
  | 'bytes'
  | 'timestamp'
  | 'duration';

export type SimpleType = Extract<Type, { readonly kind: 'simple' }>;

const simple = (name: SimpleName): SimpleType => ({ kind: 'simple', name });

export const types = {
  dyn: simple('dyn'),
  /** Like `dyn`, except that a comprehension cannot range over it without `dyn(x)`. */
  any: simple('any'),
  /** The type of an invalid node. It matches every type, so that errors do not cascade. */
  error: simple('error'),
  null: simple('null'),
  bool: simple('bool'),
  int: simple('int'),
  uint: simple('uint'),
  double: simple('double'),
  string: simple('string'),
  bytes: simple('bytes'),
  timestamp: simple('timestamp'),
  duration: simple('duration'),
} as const;

export const listOf = (item: Type): Type => ({ kind: 'list', item });
export const mapOf = (key: Type, value: Type): Type => ({ kind: 'map', key, value });
export const typeOf = (of: Type | undefined): Type => ({ kind: 'type', of });
export const abstractType = (name: string, ...of: readonly Type[]): Type => ({
  kind: 'abstract',
  name,
  of,
});
export const optionalOf = (value: Type): Type => abstractType('optional_type', value);

export const isDynOrAny = (type: Type): boolean =>
  type.kind === 'simple' && (type.name === 'dyn' || type.name === 'any');

export const isDynOrError = (type: Type): boolean => isDynOrAny(type) || type === types.error;

const longNames: Readonly<Partial<Record<SimpleName, string>>> = {
  timestamp: 'google.protobuf.Timestamp',
  duration: 'google.protobuf.Duration',
  null: 'null_type',
};

/** Returns the name by which `type(x)` values are compared. */
export const runtimeTypeName = (type: Type): string => {
  switch (type.kind) {
    case 'simple':
      return longNames[type.name] ?? type.name;
    case 'list':
    case 'map':
    case 'type':
      return type.kind;
    default:
      return type.name;
  }
};

export function formatCelType(type: Type): string {
  switch (type.kind) {
    case 'simple':
      return type.name === 'error' ? '!error!' : type.name;
    case 'list':
      return `list(${formatCelType(type.item)})`;
    case 'map':
      return `map(${formatCelType(type.key)}, ${formatCelType(type.value)})`;
    case 'type':
      return type.of === undefined ? 'type' : `type(${formatCelType(type.of)})`;
    case 'abstract':
      return type.of.length === 0
        ? type.name
        : `${type.name}(${type.of.map(formatCelType).join(', ')})`;
    default:
      return type.name;
  }
}
