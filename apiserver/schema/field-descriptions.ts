// Kubernetes' descriptions of built-in types and fields, for OpenAPI and `kubectl explain`.
// scripts/build-field-descriptions.mjs extracts them from dev dependencies. They are loaded on
// first use; if they were not built, type descriptions say how to build them.
import { hasPackageFile, readPackageFile } from '../paths.ts';
import type { SchemaName } from './type-registry.ts';

/** Type and field descriptions, by client library model name (`V1Pod`, `CoreV1Event`). */
export type FieldDescriptions = Readonly<
  Record<string, readonly [type: string, fields: Readonly<Record<string, string>>]>
>;

const notBuiltMessage =
  'The texts of types and fields are not here yet: "npm run build" adds them.';

const conventions =
  'More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md';

/** Fallbacks for types that are newer than the extracted descriptions. */
const commonDescriptions: Readonly<Record<string, string>> = {
  metadata: `Standard object's metadata. ${conventions}#metadata`,
  spec: `Specification of the desired behavior. ${conventions}#spec-and-status`,
  status: `Most recently observed status. Populated by the system. Read-only. ${conventions}#spec-and-status`,
};

export const listDescriptions = {
  type: (listKind: string, kind: string): string => `${listKind} is a list of ${kind}`,
  items: (plural: string): string => `List of ${plural}. ${conventions}`,
  metadata: `Standard list metadata. ${conventions}#types-kinds`,
};

export class Descriptions {
  readonly #load: () => FieldDescriptions | undefined;
  #descriptions: FieldDescriptions | 'none' | undefined;

  constructor(load: () => FieldDescriptions | undefined = readFieldDescriptions) {
    this.#load = load;
  }

  ofType(schema: SchemaName): string | undefined {
    const descriptions = this.#read();
    if (descriptions === 'none') return notBuiltMessage;
    const text = findModel(descriptions, schema)?.[0];
    return text === '' ? undefined : text;
  }

  ofField(schema: SchemaName, field: string): string | undefined {
    const descriptions = this.#read();
    const fields = descriptions === 'none' ? undefined : findModel(descriptions, schema)?.[1];
    if (fields !== undefined && Object.hasOwn(fields, field)) return fields[field];
    if (field === 'metadata' && schema.endsWith('List')) return listDescriptions.metadata;
    return Object.hasOwn(commonDescriptions, field) ? commonDescriptions[field] : undefined;
  }

  /** Describes only the fields that the server adds to a custom resource's schema. */
  ofCustomField(field: string): string | undefined {
    return field === 'apiVersion' || field === 'kind' || field === 'metadata'
      ? this.ofField('io.k8s.api.core.v1.ConfigMap', field)
      : undefined;
  }

  #read(): FieldDescriptions | 'none' {
    return (this.#descriptions ??= this.#load() ?? 'none');
  }
}

/** Model names include the group only if the kind is ambiguous: CoreV1Event, but V1Pod. */
function findModel(
  descriptions: FieldDescriptions,
  schema: SchemaName,
): FieldDescriptions[string] | undefined {
  const [group = '', version = '', kind = ''] = schema.split('.').slice(-3);
  const shortName = `${capitalize(version)}${kind}`;
  const qualifiedName = `${capitalize(group)}${shortName}`;
  if (Object.hasOwn(descriptions, qualifiedName)) return descriptions[qualifiedName];
  return Object.hasOwn(descriptions, shortName) ? descriptions[shortName] : undefined;
}

export const capitalize = (word: string): string => word.slice(0, 1).toUpperCase() + word.slice(1);

function readFieldDescriptions(): FieldDescriptions | undefined {
  const file = 'dist/bundle/field-texts.json';
  if (!hasPackageFile(file)) return undefined;
  // Safe because the build generates the file.
  return (JSON.parse(readPackageFile(file)) as { models: FieldDescriptions }).models;
}
