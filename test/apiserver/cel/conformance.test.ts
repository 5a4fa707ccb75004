// Runs the CEL conformance suite and compares error messages with cel-go's. The cases come from the
// @bufbuild/cel-spec package.
import { tests as checking } from '@bufbuild/cel-spec/testdata/checking.js';
import { tests as conformance } from '@bufbuild/cel-spec/testdata/conformance.js';
import { tests as parsing } from '@bufbuild/cel-spec/testdata/parsing.js';
import type { CheckedAst } from '../../../apiserver/cel/checker/checker-context.ts';
import { typeCheck } from '../../../apiserver/cel/checker/checker.ts';
import {
  mergeLibraries,
  type Environment,
  type Library,
} from '../../../apiserver/cel/checker/declarations.ts';
import { formatCelType, type Type } from '../../../apiserver/cel/checker/types.ts';
import * as libraries from '../../../apiserver/cel/library/index.ts';
import { celEquals } from '../../../apiserver/cel/interpreter/equality.ts';
import { CelError } from '../../../apiserver/cel/interpreter/values.ts';
import { Paused } from '../../../apiserver/cel/interpreter/frame.ts';
import { Program } from '../../../apiserver/cel/interpreter/program.ts';
import { ResumableEvaluation } from '../../../apiserver/cel/interpreter/resumable.ts';
import { parse } from '../../../apiserver/cel/parser/parser.ts';
import { Source } from '../../../apiserver/cel/parser/source.ts';
import { UnsupportedCaseError, namedType, parseSpecType, valueOf } from './spec-values.ts';

type SpecJson = Readonly<Record<string, unknown>>;

interface Case {
  readonly name?: string;
  readonly expr: string;
  readonly container?: string;
  readonly disableCheck?: boolean;
  readonly typeEnv?: readonly {
    readonly name: string;
    readonly ident?: { readonly type: SpecJson };
    readonly function?: { readonly overloads: readonly SpecJson[] };
  }[];
  readonly bindings?: Readonly<Record<string, { readonly value: SpecJson }>>;
  readonly value?: SpecJson;
  readonly typedResult?: { readonly result?: SpecJson; readonly deducedType?: SpecJson };
  readonly evalError?: unknown;
}

interface Suite {
  readonly name: string;
  readonly suites?: readonly Suite[];
  readonly tests?: readonly {
    readonly original: unknown;
    readonly error?: string;
    readonly type?: string;
  }[];
}

interface LabeledCase {
  readonly label: string;
  readonly original: Case;
  readonly error: string | undefined;
  readonly type: string | undefined;
}

const casesOf = (suite: Suite, path: string): readonly LabeledCase[] => [
  ...(suite.tests ?? []).map(({ original, error, type }) => {
    const written = original as Case; // Safe because the package uses this format.
    return { label: `${path}/${written.name ?? written.expr}`, original: written, error, type };
  }),
  ...(suite.suites ?? []).flatMap((inner) => casesOf(inner, `${path}/${inner.name}`)),
];

/** Suites for features that Kubernetes does not enable: protocol buffers and some extensions. */
const notEnabled = new Set([
  ...['proto2', 'proto2_ext', 'proto3', 'dynamic', 'wrappers', 'enums'],
  ...['math_ext', 'encoders_ext', 'bindings_ext', 'block_ext'],
]);

/** Skipped cases, each with the reason why the behavior differs here. */
const exceptions: Readonly<Record<string, string>> = {
  'fields/qualified_identifier_resolution/qualified_identifier_resolution_unchecked':
    'expressions are always checked, which finds names with dots',
  'namespace/namespace/self_eval_container_lookup': 'there are no containers in Kubernetes',
  'namespace/namespace/self_eval_container_lookup_unchecked':
    'there are no containers in Kubernetes',
  'optionals/optionals/map_null_entry_no_such_key':
    'cel-go finds no field in null, as Kubernetes sets it up',
  'optionals/optionals/map_present_key_invalid_field':
    'cel-go finds no field in a number, as Kubernetes sets it up',
};

/**
 * Kubernetes uses version 2 of the strings extension, which formats numbers in the English locale
 * and lists and maps as CEL literals.
 */
const otherFormats =
  /^string_ext\/format\/(?:.*(?:scientific|infinity|NaN|(?:list|map)s? )|dyntype support for (?:list|map)s$)/;

const usesProtobuf = /TestAllTypes|cel\.expr|google\.protobuf\.(?!Timestamp|Duration)|proto[23]/;

function environmentOf({ typeEnv = [] }: Case): Environment {
  const variables = new Map<string, Type>();
  const own: Record<string, Library[string]> = {};
  for (const { name, ident, function: declared } of typeEnv) {
    if (ident) variables.set(name, parseSpecType(ident.type));
    if (declared)
      own[name] = declared.overloads.map((overload) => ({
        id: String(overload['overloadId']),
        isMember: overload['isInstanceFunction'] === true,
        parameters: ((overload['params'] ?? []) as SpecJson[]).map(parseSpecType),
        result: parseSpecType(overload['resultType'] as SpecJson),
        typeParams: ['T', 'A', 'B', 'K', 'V'],
        run: () => null,
      }));
  }
  const functions = mergeLibraries([...Object.values(libraries), own]);
  return { variables, functions, resolveTypeName: namedType };
}

const unchecked = (checked: CheckedAst): CheckedAst => ({
  ...checked,
  issues: [],
  overloads: new Map(),
  types: new Map(),
  names: new Map(),
});

const resultOf = (
  evaluation: ResumableEvaluation,
): ReturnType<ResumableEvaluation['run']>['result'] => {
  for (;;)
    try {
      return evaluation.run().result;
    } catch (error) {
      if (!(error instanceof Paused)) throw error;
    }
};

/** Compiles a case. Returns its type and a function that runs it, or the compile error. */
function evaluate(testCase: Case) {
  const environment = environmentOf(testCase);
  const source = new Source(testCase.expr);
  const parsed = parse(source);
  if ('issues' in parsed) return { problem: source.formatIssues(parsed.issues, '') };
  const found = typeCheck(parsed.expression, environment);
  const checked = testCase.disableCheck === true ? unchecked(found) : found;
  if (checked.issues.length > 0) return { problem: source.formatIssues(checked.issues) };
  const names = [
    ...new Set([...environment.variables.keys(), ...Object.keys(testCase.bindings ?? {})]),
  ];
  const values = names.map((name) => {
    const bound = testCase.bindings?.[name];
    return bound === undefined ? new CelError(`no such attribute: ${name}`) : valueOf(bound.value);
  });
  const program = new Program(parsed.expression, checked, environment, names);
  return {
    type: formatCelType(checked.type),
    run: () => resultOf(new ResumableEvaluation(program, values, 10_000_000)),
  };
}

function problemOf(testCase: Case): string | undefined {
  const created = evaluate(testCase);
  const expectsError = testCase.evalError !== undefined;
  if ('problem' in created) return expectsError ? undefined : created.problem;
  const { typedResult } = testCase;
  if (typedResult?.deducedType !== undefined && typedResult.result === undefined) {
    const expected = formatCelType(parseSpecType(typedResult.deducedType));
    return created.type === expected ? undefined : `type ${created.type}, not ${expected}`;
  }
  const result = created.run();
  if (expectsError) return result instanceof CelError ? undefined : 'it does not fail';
  if (result instanceof CelError) return result.message;
  const expected = valueOf(testCase.value ?? typedResult?.result ?? { boolValue: true });
  const areNaN = Number.isNaN(result) && Number.isNaN(expected);
  return areNaN || celEquals(result, expected) ? undefined : 'another value';
}

// Safe because the package uses this format.
const suites = (conformance as unknown as Suite).suites ?? [];

describe('CEL conformance suite', () => {
  it.each(
    suites.filter(({ name }) => !notEnabled.has(name)).map((suite) => [suite.name, suite] as const),
  )('%s', (name, suite) => {
    const problems: string[] = [];
    for (const { label, original } of casesOf(suite, name)) {
      if (
        usesProtobuf.test(JSON.stringify(original)) ||
        label in exceptions ||
        otherFormats.test(label)
      )
        continue;
      try {
        const problem = problemOf(original);
        if (problem !== undefined) problems.push(`${label}: ${original.expr}: ${problem}`);
      } catch (error) {
        if (!(error instanceof UnsupportedCaseError)) throw error;
      }
    }
    expect(problems).toEqual([]);
  });
});

/** Returns the first error. Later ones are only reported by a parser with error recovery. */
const firstError = (text: string): string => text.trim().split('\nERROR')[0] ?? '';

// Safe because the package uses this format.
const told = (suite: unknown): readonly LabeledCase[] => casesOf(suite as Suite, '');

describe('error messages match cel-go', () => {
  const isSupported = ({ original, error = '' }: LabeledCase): boolean =>
    !usesProtobuf.test(JSON.stringify(original)) &&
    // Kubernetes enables optional values, quoted identifiers and cross-type numeric comparisons.
    !/unsupported syntax|recursion|lookahead|recovery|_[<>]=?_' applied to '\((?:int|uint|double), /.test(
      error,
    );

  it('for syntax errors', () => {
    const syntax = told(parsing).filter(
      (each) => isSupported(each) && each.error?.startsWith('ERROR: :') === true,
    );
    const same = syntax.filter(({ original, error = '' }) => {
      const source = new Source(original.expr);
      const parsed = parse(source);
      return (
        'issues' in parsed &&
        firstError(source.formatIssues(parsed.issues, '')) === firstError(error)
      );
    });
    // ANTLR's expected-token lists vary with the parser state, which this parser does not
    // reproduce.
    expect(syntax.length - same.length).toBeLessThanOrEqual(10);
    expect(same.length).toBeGreaterThan(25);
  });

  it('for type errors', () => {
    const problems = told(checking).flatMap((each) => {
      const { original, error } = each;
      if (error === undefined || !isSupported(each)) return [];
      try {
        const created = evaluate(original);
        const actual = 'problem' in created ? created.problem : 'none';
        return actual.trim() === error.trim() ? [] : [`${original.expr}: ${actual}`];
      } catch (failure) {
        if (failure instanceof UnsupportedCaseError) return [];
        throw failure;
      }
    });
    expect(problems).toEqual([]);
  });
});
