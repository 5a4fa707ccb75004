// Compiles validators for the built-in types with ajv at build time (scripts/build-validators.mjs),
// so that servers never load ajv. Each custom keyword emits a fast inline test. If that fails, the
// code calls the Walk method of the same name (built-in-validators.ts), which records any error.
import { _, Ajv, Name, str, stringify, type Code, type CodeKeywordDefinition } from 'ajv';
import { jsonSchemaOf, type Choices, type Need } from './json-schema.ts';
import { TypeRegistry, type Definitions, type SchemaName } from './type-registry.ts';

/** Emits a test that is true only for valid values. Other values go to the keyword's method. */
type QuickTest = (value: Name, keywordValue: unknown) => Code;

const quickTests: Readonly<Record<string, QuickTest>> = {
  struct: (value) => _`${value} === null`,
  choices: (value, keywordValue) => {
    // Safe because json-schema.ts generated the keyword's value.
    const { supported, orEmpty } = keywordValue as Choices;
    return [...supported, ...(orEmpty ? [''] : [])]
      .map((allowed) => _`${value} === ${allowed}`)
      .reduce((left, right) => _`${left} || ${right}`);
  },
  atLeast: (value, bound) => _`${value} === null || ${value} >= ${Number(bound)}`,
  atMost: (value, bound) => _`${value} <= ${Number(bound)}`,
  atMostItems: (value, bound) => _`!(${value}?.length > ${Number(bound)})`,
  distinct: (value) => _`!(${value}?.length > 1)`,
};

const instancePath = new Name('instancePath');

/** In the generated code, `this` is the Walk. */
const keywords: CodeKeywordDefinition[] = Object.entries(quickTests).map(
  ([keyword, quickTest]) => ({
    keyword,
    // This only affects ajv's keyword order: duplicates are reported after errors in the items.
    ...(keyword === 'distinct' && { type: 'array' as const }),
    code: ({ gen, data, schema, it }) => {
      const method = new Name(keyword);
      const pointer = str`${instancePath}${it.errorPath}`;
      gen.if(
        _`!(${quickTest(data, schema)})`,
        _`this.${method}(${data}, ${stringify(schema)}, ${pointer})`,
      );
    },
  }),
);

const requiredFieldsKeyword: CodeKeywordDefinition = {
  keyword: 'needs',
  code: ({ gen, data, schema }) => {
    for (const [field, need] of Object.entries(schema as Readonly<Record<string, Need>>)) {
      const value = _`${data}?.${new Name(field)}`;
      const isEmpty = need === 'content' ? _`${value}?.length === 0` : _`false`;
      gen.if(_`${value} == null || ${isEmpty}`, _`this.needs(${field}, ${instancePath})`);
    }
  },
};

/** Returns the source code of each type's validator function, by definition name. */
export function compileChecks(definitions: Definitions): Map<SchemaName, string> {
  const types = new TypeRegistry(() => definitions);
  const ajv = new Ajv({
    allErrors: true,
    code: { source: true },
    // The schemas are generated from trusted data.
    strict: false,
    validateSchema: false,
    meta: false,
    addUsedSchema: false,
    keywords: [...keywords, requiredFieldsKeyword],
  });
  const checks = new Map<SchemaName, string>();
  for (const name of types.names()) {
    const { source } = ajv.compile(jsonSchemaOf(name, types));
    if (source === undefined) throw new Error('ajv did not return source code');
    checks.set(name, source.validateCode);
  }
  return checks;
}
