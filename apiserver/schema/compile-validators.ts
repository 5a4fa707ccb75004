// compileChecks: the checks of the built-in types as JavaScript. ajv makes them from the types' schemas (json-schema.ts)
// while the program is built (scripts/build-validators.mjs), so that no request waits for it, and no server loads it.
// What a schema asks of a value is a keyword of our own: a quick test in the compiled code, and where that does not pass
// a call of the method of the keyword's name (built-in-validators.ts), which decides and keeps what is wrong.
import { _, Ajv, Name, str, stringify, type Code, type CodeKeywordDefinition } from 'ajv';
import { jsonSchemaOf, type Choices, type Need } from './json-schema.js';
import { TypeRegistry, type Definitions, type SchemaName } from './type-registry.js';

/** Whether a value passes for certain; what does not is looked at by the keyword's method. */
type QuickTest = (value: Name, wanted: unknown) => Code;

/** Of a kind of value that is not here the method always decides. */
const isOfKind: Readonly<Record<string, (value: Name) => Code>> = {
  any: () => _`true`,
  raw: () => _`true`,
  string: (value) => _`typeof ${value} == "string"`,
  bytes: (value) => _`typeof ${value} == "string"`,
  bool: (value) => _`typeof ${value} == "boolean"`,
  double: (value) => _`typeof ${value} == "number"`,
  int32: (value) => _`typeof ${value} == "number" && ${value} === (${value} | 0)`,
  int64: (value) => _`typeof ${value} == "number" && ${value} === (${value} | 0)`,
  array: (value) => _`Array.isArray(${value})`,
  object: (value) => _`typeof ${value} == "object" && !Array.isArray(${value})`,
};

const quickTests: Readonly<Record<string, QuickTest>> = {
  is: (value, kind) => isOfKind[String(kind)]?.(value) ?? _`false`,
  struct: (value) => _`${value} === null`,
  choices: (value, wanted) => {
    const { supported, orEmpty } = wanted as Choices; // as: json-schema.ts wrote it
    return [...supported, ...(orEmpty ? [''] : [])]
      .map((choice) => _`${value} === ${choice}`)
      .reduce((one, other) => _`${one} || ${other}`);
  },
  atLeast: (value, bound) => _`${value} === null || ${value} >= ${Number(bound)}`,
  atMost: (value, bound) => _`${value} <= ${Number(bound)}`,
  itemsMax: (value, bound) => _`!(${value}?.length > ${Number(bound)})`,
  distinct: (value) => _`!(${value}?.length > 1)`,
};

const instancePath = new Name('instancePath');

/** `this`: the walk that runs the check. */
const keywords: CodeKeywordDefinition[] = Object.entries(quickTests).map(([keyword, passes]) => ({
  keyword,
  // Only ajv's order of keywords: repeated items are told after what is wrong with each of them.
  ...(keyword === 'distinct' && { type: 'array' as const }),
  code: ({ gen, data, schema, it }) => {
    const method = new Name(keyword);
    const pointer = str`${instancePath}${it.errorPath}`;
    gen.if(
      _`!(${passes(data, schema)})`,
      _`this.${method}(${data}, ${stringify(schema)}, ${pointer})`,
    );
  },
}));

const needsKeyword: CodeKeywordDefinition = {
  keyword: 'needs',
  code: ({ gen, data, schema }) => {
    for (const [member, need] of Object.entries(schema as Readonly<Record<string, Need>>)) {
      const value = _`${data}?.${new Name(member)}`;
      const isEmpty = need === 'content' ? _`${value}?.length === 0` : _`false`;
      gen.if(_`${value} == null || ${isEmpty}`, _`this.needs(${member}, ${instancePath})`);
    }
  },
};

/** Each type's check as the text of a function, by the name of its definition. */
export function compileChecks(definitions: Definitions): Map<SchemaName, string> {
  const types = new TypeRegistry(() => definitions);
  const ajv = new Ajv({
    allErrors: true,
    code: { source: true },
    // The schemas are made here from facts of our own.
    strict: false,
    validateSchema: false,
    meta: false,
    addUsedSchema: false,
    keywords: [...keywords, needsKeyword],
  });
  const checks = new Map<SchemaName, string>();
  for (const name of types.names()) {
    const { source } = ajv.compile(jsonSchemaOf(name, types));
    if (source === undefined) throw new Error('ajv keeps no source');
    checks.set(name, source.validateCode);
  }
  return checks;
}
