// Compiles a schema definition to a Type on first use. Decoding follows Go's API types, and field
// ownership follows kube-openapi's schemaconv.
import { type SchemaNode, keepsUnknown, isEmbeddedResource } from '../apimachinery/schema-node.ts';
import {
  anything,
  opaque,
  type Default,
  type Field,
  type LeafKind,
  type ListType,
  type MapType,
  type ScalarType,
  type Type,
} from '../apimachinery/compiled-type.ts';
import { defaultsOf, holdsDefaults, nullDefaultOf } from './default-values.ts';
import { goStringType } from './go-types.ts';
import { compileListType } from './list-type.ts';
import { kubernetesTypes, refName, type SchemaName, type TypeRegistry } from './type-registry.ts';
import { zeroStruct } from './zero-values.ts';

export const objectMetaName: SchemaName = 'io.k8s.apimachinery.pkg.apis.meta.v1.ObjectMeta';

export const typeOf = (name: SchemaName, types: TypeRegistry): Type =>
  types.derived(compileDefinition, name);

/** The type of ObjectMeta, which custom and embedded resources share with built-in ones. */
export const objectMeta = (): Type => typeOf(objectMetaName, kubernetesTypes);

const leaf = (kind: LeafKind, goType: string, scalar: ScalarType): Type => ({
  goType,
  leaf: kind,
  scalar,
  map: undefined,
  list: undefined,
});
const plainString = leaf('string', 'string', 'string');
const bytes = leaf('bytes', '[]uint8', 'string');
const int32 = leaf('int32', 'int32', 'numeric');
const int64 = leaf('int64', 'int64', 'numeric');
const double = leaf('double', 'float64', 'numeric');
const bool = leaf('bool', 'bool', 'boolean');
const quantity = leaf('quantity', 'resource.Quantity', 'untyped');
const intOrString = leaf('int-or-string', 'intstr.IntOrString', 'untyped');

const apiextensions = 'io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1';

/** A union of a JSON schema and an array or boolean. */
const schemaOr = (goType: string): Type => ({
  ...anything,
  goType,
  get objectsAs() {
    return typeOf(`${apiextensions}.JSONSchemaProps`, kubernetesTypes);
  },
});

/** The definitions whose Go types implement UnmarshalJSON. */
const customDecodedTypes: Readonly<Record<SchemaName, Type>> = {
  'io.k8s.apimachinery.pkg.api.resource.Quantity': quantity,
  'io.k8s.apimachinery.pkg.apis.meta.v1.Time': leaf('time', 'v1.Time', 'untyped'),
  'io.k8s.apimachinery.pkg.apis.meta.v1.MicroTime': leaf('micro-time', 'v1.MicroTime', 'untyped'),
  'io.k8s.apimachinery.pkg.util.intstr.IntOrString': intOrString,
  [`${apiextensions}.JSONSchemaPropsOrArray`]: schemaOr('v1.JSONSchemaPropsOrArray'),
  [`${apiextensions}.JSONSchemaPropsOrBool`]: schemaOr('v1.JSONSchemaPropsOrBool'),
  'io.k8s.apimachinery.pkg.runtime.RawExtension': opaque,
  'io.k8s.apimachinery.pkg.apis.meta.v1.FieldsV1': { ...opaque, goType: 'v1.FieldsV1' },
};

interface CompileContext {
  readonly types: TypeRegistry;
  readonly isBuiltIn: boolean;
  /**
   * The Go path, such as `v1.PodSpec.restartPolicy`, used in errors and to look up string types.
   */
  readonly goPath: string;
  /** Whether an enclosing node allows undeclared fields. This is not inherited through a $ref. */
  readonly isOpen: boolean;
}

/** `io.k8s.api.core.v1.PodSpec` -> `v1.PodSpec`. */
const rootContext = (name: SchemaName, types: TypeRegistry): CompileContext => ({
  types,
  isBuiltIn: types.isBuiltIn(name),
  goPath: name.split('.').slice(-2).join('.'),
  isOpen: false,
});

function compileDefinition(name: SchemaName, types: TypeRegistry): Type {
  const customDecoded = customDecodedTypes[name];
  if (customDecoded !== undefined) return customDecoded;
  const node = types.get(name);
  const context = rootContext(name, types);
  if (!context.isBuiltIn)
    return structOf(new CompiledMap(node, context, 'struct', 'root'), context);
  // Types without properties are empty structs, except apiextensions' JSON types, which lack
  // `type`.
  // v1.Patch also has no properties, but it stands for any patch document.
  const isStruct =
    node.properties !== undefined || (node.type === 'object' && context.goPath !== 'v1.Patch');
  return isStruct ? structOf(new CompiledMap(node, context, 'struct'), context) : anything;
}

const structOf = (map: MapType, { goPath }: CompileContext): Type => ({
  goType: goPath,
  leaf: undefined,
  scalar: undefined,
  map,
  list: undefined,
});

function compileNode(node: SchemaNode, context: CompileContext): Type {
  const name = refName(node);
  if (name !== undefined) return compileRef(node, name, context.types);
  if (node['x-kubernetes-int-or-string'] === true) return intOrString;
  switch (node.type) {
    case 'string': {
      if (node.format === 'byte') return bytes;
      const isPlain = node.format === undefined || node.format === '';
      return leaf('string', goStringType(context.goPath), isPlain ? 'string' : 'untyped');
    }
    case 'integer':
      return node.format === 'int32' ? int32 : int64;
    case 'number':
      return double;
    case 'boolean':
      return bool;
    case 'array': {
      const list = compileList(node, context);
      const goType = `[]${list.item.goType}`;
      return { goType, leaf: undefined, scalar: undefined, map: undefined, list };
    }
    case 'object':
      return compileObject(node, context);
    default:
      return {
        ...compileObject(node, context),
        scalar: 'untyped',
        list: compileList(node, context),
      };
  }
}

/** Resolves a $ref. The referring field may override x-kubernetes-map-type. */
function compileRef(node: SchemaNode, name: SchemaName, types: TypeRegistry): Type {
  const mapType = node['x-kubernetes-map-type'];
  if (mapType === undefined) return typeOf(name, types);
  const context = rootContext(name, types);
  const definition = { ...types.get(name), 'x-kubernetes-map-type': mapType };
  return structOf(new CompiledMap(definition, context, 'struct'), context);
}

function compileObject(node: SchemaNode, context: CompileContext): Type {
  const shape = classifyObject(node);
  const isResource = isEmbeddedResource(node);
  const map = new CompiledMap(node, context, shape, isResource ? 'embedded' : undefined);
  if (shape === 'struct') return structOf(map, context);
  if (shape === 'any') return { ...anything, scalar: undefined, map, list: undefined };
  const goType =
    map.valueType === quantity ? 'v1.ResourceList' : `map[string]${map.valueType?.goType ?? ''}`;
  return { goType, leaf: undefined, scalar: undefined, map, list: undefined };
}

type ObjectShape = 'struct' | 'map' | 'any';

function classifyObject(node: SchemaNode): ObjectShape {
  const { additionalProperties, properties, type } = node;
  if (properties !== undefined) return 'struct';
  if (type === undefined) return 'any';
  if (node['x-kubernetes-embedded-resource'] === true) return 'struct';
  if (typeof additionalProperties === 'object') return 'map';
  return additionalProperties === true || keepsUnknown(node) ? 'any' : 'struct';
}

/** These fields are valid if they are missing, but not if they are empty. */
const keptWhenEmpty: ReadonlySet<string> = new Set([
  'v2.HPAScalingRules.policies',
  'v1.JSONSchemaProps.dependencies',
]);

/** Fields are compiled lazily, because most of a large type is never used and types may recurse. */
class CompiledMap implements MapType {
  readonly isStruct: boolean;
  readonly isAtomic: boolean;
  readonly keepsUnknown: boolean;
  readonly nullDefault: Default | undefined;
  readonly #node: SchemaNode;
  readonly #context: CompileContext;
  /** Set if the object is a custom resource or a resource embedded in one. */
  readonly #resource: 'root' | 'embedded' | undefined;
  #fields: ReadonlyMap<string, Field> | undefined;
  #zeros: MapType['zeros'] | undefined;
  /** The type of undeclared keys. Undefined until it is compiled, and 'none' if there is none. */
  #valueType: Type | 'none' | undefined;
  #defaults: ReadonlyMap<string, Default> | undefined;
  #withDefaultsBelow: ReadonlyMap<string, Type> | undefined;

  constructor(
    node: SchemaNode,
    context: CompileContext,
    shape: ObjectShape,
    resource?: 'root' | 'embedded',
  ) {
    this.isStruct = shape === 'struct';
    this.isAtomic = node['x-kubernetes-map-type'] === 'atomic' && resource !== 'root';
    this.keepsUnknown = keepsUnknown(node);
    this.nullDefault = context.isBuiltIn ? undefined : nullDefaultOf(node.additionalProperties);
    this.#node = node;
    this.#context = { ...context, isOpen: context.isOpen || this.keepsUnknown };
    this.#resource = resource;
  }

  get fields(): ReadonlyMap<string, Field> {
    return (this.#fields ??= this.#compileFields());
  }

  get zeros(): MapType['zeros'] {
    const { isBuiltIn, types } = this.#context;
    return (this.#zeros ??= Object.entries(isBuiltIn ? zeroStruct(this.#node, types) : {}).map(
      ([name, value = null]) => ({ name, value }),
    ));
  }

  get valueType(): Type | undefined {
    this.#valueType ??= this.#compileValueType() ?? 'none';
    return this.#valueType === 'none' ? undefined : this.#valueType;
  }

  get dropsNulls(): boolean {
    const { additionalProperties: other } = this.#node;
    if (this.#context.isBuiltIn || typeof other !== 'object') return false;
    return other['nullable'] !== true && other.default === undefined;
  }

  get defaults(): ReadonlyMap<string, Default> {
    // Built-in kinds are defaulted by their own tables (see kinds/validation/defaults.ts).
    return (this.#defaults ??= this.#context.isBuiltIn ? new Map() : defaultsOf(this.#node));
  }

  get withDefaultsBelow(): ReadonlyMap<string, Type> {
    const { types } = this.#context;
    return (this.#withDefaultsBelow ??= new Map(
      Object.entries(this.#node.properties ?? {})
        .filter(([, node]) => holdsDefaults(node, types))
        .map(([name, node]) => [name, this.#typeWithDefaults(name, node)]),
    ));
  }

  /** A CRD may declare defaults for an embedded resource's metadata, although its type is fixed. */
  #typeWithDefaults(name: string, node: SchemaNode): Type {
    const declared = this.fields.get(name)?.type;
    const isResourceMetadata = this.#resource !== undefined && declared === objectMeta();
    return declared === undefined || isResourceMetadata
      ? compileNode(node, this.#context)
      : declared;
  }

  #compileValueType(): Type | undefined {
    const { additionalProperties, properties } = this.#node;
    if (typeof additionalProperties === 'object')
      return compileNode(additionalProperties, this.#context);
    if (additionalProperties !== undefined) return additionalProperties ? anything : undefined;
    return this.#context.isOpen || Object.keys(properties ?? {}).length === 0
      ? anything
      : undefined;
  }

  /** Go omits an empty `[]byte` as it does any empty list. */
  #isOptionalBytes(name: string, { format }: SchemaNode): boolean {
    return (
      this.#context.isBuiltIn && format === 'byte' && !this.zeros.some((zero) => zero.name === name)
    );
  }

  #compileFields(): ReadonlyMap<string, Field> {
    const required = new Set(this.#node.required);
    const omitted = new Set(this.#node['x-omitted-zeros']);
    const fields = new Map<string, Field>();
    for (const [name, node] of Object.entries(this.#node.properties ?? {})) {
      const { types, goPath } = this.#context;
      const resolved = types.resolve(node);
      const strategies =
        node['x-kubernetes-patch-strategy'] ?? resolved['x-kubernetes-patch-strategy'];
      fields.set(name, {
        type: compileNode(node, { ...this.#context, goPath: `${goPath}.${name}` }),
        element: `f:${name}`,
        zero: this.zeros.find((zero) => zero.name === name)?.value,
        isRequired: required.has(name),
        omitsZero: omitted.has(name) || this.#isOptionalBytes(name, node),
        keepsEmpty: keptWhenEmpty.has(`${goPath}.${name}`),
        isNullable: node['nullable'] === true,
        patchStrategy: strategies?.split(',').find((strategy) => strategy !== 'retainKeys') ?? '',
        retainsKeys: strategies?.includes('retainKeys') === true,
        patchMergeKey:
          node['x-kubernetes-patch-merge-key'] ?? resolved['x-kubernetes-patch-merge-key'] ?? '',
      });
    }
    if (this.#resource !== undefined) this.#addResourceFields(fields);
    return fields;
  }

  /** Adds apiVersion, kind and metadata, which every resource has regardless of its schema. */
  #addResourceFields(fields: Map<string, Field>): void {
    const header = { isRequired: false, isNullable: false, patchStrategy: '', patchMergeKey: '' };
    for (const name of ['apiVersion', 'kind'])
      fields.set(name, { ...header, type: plainString, element: `f:${name}`, zero: undefined });
    const zero = this.#resource === 'root' ? {} : undefined;
    fields.set('metadata', { ...header, type: objectMeta(), element: 'f:metadata', zero });
  }
}

const compileList = (node: SchemaNode, context: CompileContext): ListType =>
  compileListType(
    node,
    node.items === undefined ? anything : compileNode(node.items, context),
    context.types,
    context.isBuiltIn,
  );
