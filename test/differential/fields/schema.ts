// Walks the OpenAPI v3 schema of a kind. A step is the way from a value into one of its fields,
// into its first list item or into a map entry. Its id is `Type.field` or `Type.field[]`.

/** Replaces each reference in a document's schemas with its target, which gains a `typeName`. */
export function linkSchemas(schemas) {
  const link = (schema) => {
    const reference = schema.$ref ?? schema.allOf?.[0].$ref;
    if (reference) return schemas[reference.split('/').at(-1)];
    schema.items &&= link(schema.items);
    schema.additionalProperties &&= link(schema.additionalProperties);
    for (const [field, inner] of Object.entries(schema.properties ?? {}))
      schema.properties[field] = link(inner);
    return schema;
  };
  for (const [name, schema] of Object.entries(schemas))
    link(schema).typeName = name.split('.').at(-1);
  return Object.values(schemas);
}

export const mapKey = (schema) =>
  schema.additionalProperties.typeName === 'Quantity' ? 'cpu' : 'app';

/** Returns the steps that can follow `last`, which led to `schema`. */
export function nextSteps(schema, last) {
  const element = (key, inner) => [{ key, schema: inner, field: last.field, id: `${last.id}[]` }];
  if (schema.items) return element(0, schema.items);
  if (schema.additionalProperties) return element(mapKey(schema), schema.additionalProperties);
  return Object.entries(schema.properties ?? {})
    .filter(([key]) => key !== 'managedFields')
    .map(([key, inner]) => ({ key, schema: inner, field: key, id: `${schema.typeName}.${key}` }));
}

/** Yields the steps to each value below a schema. */
export function* walk(schema, steps = []) {
  const last = steps.at(-1);
  if (last) yield steps;
  if (schema.typeName === 'JSONSchemaProps') {
    // A CRD's schema is recursive. It is entered twice, the second time only through `properties`.
    const depth = steps.filter((step) => step.schema === schema).length;
    if (depth > 2 || (depth === 2 && last.field !== 'properties')) return;
  }
  for (const step of nextSteps(schema, last)) yield* walk(step.schema, [...steps, step]);
}
